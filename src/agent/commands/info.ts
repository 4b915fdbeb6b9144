/** `folkmoot info`: shows what the agent reports about itself. */

import type { RefusalsResponse } from '../../ports/rpc/extensions/refusals-command.ts';
import type { CommandContext } from './command-context.ts';
import { booleanOption, requireFormat, formatOption } from './flags.ts';
import { goJson, sorted } from './go-json.ts';
import { askOwn } from './own.ts';
import { printableOn } from './printable.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { withAgent } from './with-agent.ts';

type Sections = ReadonlyMap<string, ReadonlyMap<string, string>>;

interface InfoFlags {
  readonly format: string;
  readonly refused: boolean;
}

export const infoSubcommand: SubcommandSpec<InfoFlags> = {
  name: 'info',
  summary: "Show the agent's release, counters, clocks, tags and event handlers.",
  usage: '[flags]',
  examples: [
    ['folkmoot info', 'all values, one per line'],
    ['folkmoot info -format=json | jq .serf.failed', 'one of the counters'],
    ['folkmoot info -refused', 'which messages were refused, and why'],
  ],
  options: [
    formatOption(),
    booleanOption('--refused', 'show only the counters of refused messages, by reason'),
  ],
  isRemote: true,
  run: async (context, { flags }) => {
    const format = requireFormat(flags.format);
    if (flags.refused) {
      return askOwn(context, ['folkmoot-refusals', {}], (answer) =>
        show(context, refusals(answer as RefusalsResponse), format),
      );
    }
    return withAgent(context, { failure: 'Error querying agent' }, async (client) =>
      show(context, await client.stats(), format),
    );
  },
};

/** Prints the agent's statistics, and returns the exit code. Sorts the entries by name, as Go does for a map. */
function show(context: CommandContext, unsorted: Sections, format: string): number {
  const sections = sorted(
    Array.from(unsorted, ([name, values]) => [name, sorted(values)] as const),
  );
  context.out(format === 'json' ? `${goJson(sections)}\n` : infoText(context, sections));
  return 0;
}

function refusals(answer: RefusalsResponse): Sections {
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
    ...Array.from(values, ([key, value]) => `\t${printableOn(terminal, `${key} = ${value}`)}`),
  ]);
  return `${lines.join('\n')}\n`;
}
