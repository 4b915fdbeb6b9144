/** `folkmoot info`: shows what the agent reports about itself. */

import { Option } from 'commander';

import type { RefusalsAnswer } from '../../ports/rpc/extensions/refusals-command.ts';
import type { CommandContext } from './command-context.ts';
import { badFormat, formatOption } from './flags.ts';
import { goJson, sorted } from './go-json.ts';
import { askOwn } from './own.ts';
import { shownOn } from './printable.ts';
import { fail } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { reasonOf, withAgent } from './with-agent.ts';

type Sections = ReadonlyMap<string, ReadonlyMap<string, string>>;

interface InfoFlags {
  readonly format: string;
  readonly refused: boolean;
}

export const infoSubcommand: SubcommandSpec<InfoFlags> = {
  name: 'info',
  summary: 'Show what the agent says of itself: counters, clocks, tags, event handlers.',
  usage: '[flags]',
  examples: [
    ['folkmoot info', 'all of it, one value a line'],
    ['folkmoot info -format=json | jq .serf.failed', 'one of the counters'],
    ['folkmoot info -refused', 'which messages were refused, and why'],
  ],
  options: [
    formatOption(),
    new Option('--refused', 'show instead what was refused since the start, by reason').default(
      false,
    ),
  ],
  isRemote: true,
  run: async (context, { flags }) => {
    if (flags.refused) {
      return askOwn(context, ['folkmoot-refusals', {}], (answer) =>
        show(context, refusals(answer as RefusalsAnswer), flags.format),
      );
    }
    return withAgent(context, async (client) => {
      let stats: Sections;
      try {
        stats = await client.stats();
      } catch (error) {
        return fail(context, `Error querying agent: ${reasonOf(error)}`);
      }
      return show(context, stats, flags.format);
    });
  },
};

/** Prints the sections sorted by name, as Go prints maps. @returns the exit code */
function show(context: CommandContext, unsorted: Sections, format: string): number {
  const sections = sorted(
    Array.from(unsorted, ([name, values]) => [name, sorted(values)] as const),
  );
  switch (format) {
    case 'text':
      context.out(infoText(context, sections));
      return 0;
    case 'json':
      context.out(`${goJson(sections)}\n`);
      return 0;
    default:
      return fail(context, badFormat(format));
  }
}

function refusals(answer: RefusalsAnswer): Sections {
  return new Map(
    Object.entries(answer).map(([group, counters]) => [
      group,
      new Map(Object.entries(counters).map(([name, count]) => [name, String(count)])),
    ]),
  );
}

function infoText({ terminal }: CommandContext, sections: Sections): string {
  const lines = Array.from(sections).flatMap(([name, values]) => [
    `${name}:`,
    ...Array.from(values, ([key, value]) => `\t${shownOn(terminal, `${key} = ${value}`)}`),
  ]);
  return `${lines.join('\n')}\n`;
}
