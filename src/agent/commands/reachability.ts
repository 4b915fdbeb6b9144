/** `folkmoot reachability`: checks that every live member acknowledges a query. */

import type { RpcAnswer, RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { CommandContext } from './command-context.ts';
import { booleanOption } from './flags.ts';
import { byBytes } from './go-json.ts';
import { printable } from './printable.ts';
import { showProgress } from './progress.ts';
import { fail } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { reasonOf, untilOver, withAgent } from './with-agent.ts';

export const reachabilitySubcommand: SubcommandSpec<{ readonly verbose: boolean }> = {
  name: 'reachability',
  summary: 'Test whether all live members can be reached.',
  usage: '[flags]',
  failure: 'a live member sent no ack, another member sent one, or the test is interrupted',
  details: 'Asks all members to acknowledge a query, and names those that did not answer.',
  examples: [['folkmoot reachability -verbose', 'also list each ack']],
  options: [booleanOption('--verbose', 'list each ack, and show the timing')],
  isRemote: true,
  run: (context, { flags }) =>
    withAgent(context, { handlesInterrupt: true }, (client) =>
      test(context, client, flags.verbose),
    ),
};

/** An internal query of Serf, which agents acknowledge and otherwise ignore. */
const pingQuery = '_serf_ping';

async function test(
  context: CommandContext,
  client: RpcClient,
  isVerbose: boolean,
): Promise<number> {
  let live: ReadonlySet<string>;
  try {
    const members = await client.members();
    live = new Set(members.filter(({ status }) => status === 'alive').map(({ name }) => name));
    context.out(`Total members: ${members.length}, live members: ${live.size}\n`);
  } catch (error) {
    return fail(context, `Error getting members: ${reasonOf(error)}`);
  }
  context.out('Starting reachability test...\n');
  const acks: Ack[] = [];
  const startedAt = performance.now();
  try {
    using progress = showProgress(context, `0 of ${live.size} answered`);
    const answer$ = client.query(pingQuery, undefined, { requestAck: true });
    const isOver = await untilOver(answer$, context.signal, (answer: RpcAnswer) => {
      if (answer.kind !== 'ack') return;
      acks.push({ from: answer.from, afterMs: performance.now() - startedAt });
      if (isVerbose) progress.print(`\tAck from '${printable(answer.from)}'\n`);
      progress.say(`${acks.length} of ${live.size} answered`);
    });
    if (!isOver) return fail(context, 'Test interrupted');
  } catch (error) {
    return fail(context, `Error sending query: ${reasonOf(error)}`);
  }
  if (isVerbose) context.out(times(performance.now() - startedAt, acks));
  return verdict(context, live, acks);
}

interface Ack {
  readonly from: string;
  readonly afterMs: number;
}

function times(totalMs: number, acks: readonly Ack[]): string {
  const lastMs = acks.at(-1)?.afterMs ?? 0;
  return `Query time: ${seconds(totalMs)} sec, time to last response: ${seconds(lastMs)} sec\n`;
}

function seconds(milliseconds: number): string {
  return (milliseconds / 1_000).toFixed(2);
}

function verdict(context: CommandContext, live: ReadonlySet<string>, acks: readonly Ack[]): number {
  const received = new Set<string>();
  const doubled = new Set<string>();
  for (const { from } of acks) (received.has(from) ? doubled : received).add(from);
  const missing = Array.from(live).filter((name) => !received.has(name));
  const unexpected = Array.from(received).filter((name) => !live.has(name));
  for (const name of doubled) {
    fail(context, `Duplicate response from '${printable(name)}': ${whyDoubled}`);
  }
  if (missing.length > 0) {
    fail(context, 'Received less acks than live nodes! Missing acks from:');
    fail(context, `${names(missing)}\n${whyMissing}`);
  }
  if (unexpected.length > 0) {
    fail(context, 'Received more acks than live nodes! Acks from non-live nodes:');
    fail(context, `${names(unexpected)}\n${whyUnexpected}`);
  }
  if (missing.length + unexpected.length + doubled.size > 0) return 1;
  context.out('Successfully contacted all live nodes\n');
  return 0;
}

function names(list: readonly string[]): string {
  return list
    .toSorted(byBytes)
    .map((name) => `\t${printable(name)}`)
    .join('\n');
}

const whyMissing = `
They count as alive, but did not hear the query, or their answer was lost. Look whether
  - UDP and TCP on the gossip port (7946) are let through to and from them, both ways;
  - they advertise an address that this agent can reach (folkmoot members);
  - a proxy, NAT or MTU between the two drops packets of up to 1400 bytes;
  - they are overloaded, or pause for long;
  - all members have the same keys (folkmoot keys -list).`;

const whyUnexpected = `
They answered, but do not count as alive here: they joined or came back during the test, or this agent
cannot reach them while others can. Try again; if it stays, look at the way from here to them.`;

const whyDoubled =
  'two members with one name, or a network that delivers packets twice. Names have to be unique.';
