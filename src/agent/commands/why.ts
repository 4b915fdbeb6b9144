/** `folkmoot why`: explains which events led to a member's current status. */

import { nearestText } from '../../options/known-options.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { WhyResponse } from '../../ports/rpc/extensions/why-command.ts';
import type { Terminal } from './command-context.ts';
import { requireFormat, formatOption } from './flags.ts';
import { askOwn, json } from './own.ts';
import { printable, printableLines } from './printable.ts';
import { fail, misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { paragraph } from './wrapped.ts';

export const whySubcommand: SubcommandSpec<{ readonly format: string }> = {
  name: 'why',
  summary: 'Explain the status of a member: who probed it, who suspected it, and when.',
  usage: '[flags] <member>',
  failure: 'the agent does not know the member',
  details: 'Shows the history as this agent saw it.',
  examples: [
    ['folkmoot why db-1', 'the steps that led to the status of db-1'],
    ['folkmoot why -format=json db-1 | jq .chain', 'the same, for a script'],
  ],
  options: [formatOption()],
  isRemote: true,
  run: async (context, { positionals, flags }) => {
    const [name, ...more] = positionals;
    if (name === undefined) return misuse(context, 'why', 'A member must be named.');
    if (more.length > 0) return misuse(context, 'why', 'One member at a time.');
    const format = requireFormat(flags.format);
    return askOwn(context, ['folkmoot-why', { name }], async (answer, client) => {
      const { text, ...reasons } = answer as WhyResponse; // The cast is safe: the agent sends this type.
      const lines = printableText(text, reasons);
      const isUnknown = reasons.status === 'unknown';
      if (format === 'json') context.out(json(reasons));
      else if (!isUnknown) context.out(`${paragraphs(lines, context.terminal)}\n`);
      if (!isUnknown) return 0;
      const terminal = context.isErrTerminal ? context.terminal : undefined;
      return fail(context, paragraphs(lines + (await suggestion(client, name)), terminal));
    });
  },
};

async function suggestion(client: RpcClient, typed: string): Promise<string> {
  const names = (await client.members()).map(({ name }) => name);
  const nearest = nearestText(typed, names);
  return nearest === undefined ? '' : ` Did you mean '${printable(nearest)}'?`;
}

function paragraphs(text: string, terminal: Terminal | undefined): string {
  return text.replaceAll(/.+/g, (line) => paragraph(line, 4, terminal));
}

/** Makes the explanation safe to print. Keeps line breaks, except inside names and inside the steps of `chain`. */
function printableText(text: string, { name, observer, chain }: Omit<WhyResponse, 'text'>): string {
  const parts = [...chain.map((step) => step.text), name, observer];
  const whole = parts.reduce((shown, part) => shown.replaceAll(part, printable), text);
  return printableLines(whole);
}
