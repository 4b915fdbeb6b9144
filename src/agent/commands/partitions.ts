/** `folkmoot partitions`: shows the state of partitioned services, and tells whether a server may stop. */

import { setTimeout as pause } from 'node:timers/promises';

import { Option } from 'commander';
import { firstValueFrom } from 'rxjs';

import type { Snapshot } from '../../backends/mirror/side.ts';
import type { PartitionStatus } from '../../model/partition-status.ts';
import { nameKey } from '../../model/service.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { statusOfInstances } from '../../registry/partitions/status.ts';
import { processNow } from '../../system/process-now.ts';
import type { CommandContext } from './command-context.ts';
import { demandFormat, durationMs, formatOption, optionWithDefault } from './flags.ts';
import { json, ownFailure } from './own.ts';
import { partitionsText } from './partitions-view.ts';
import { printable } from './printable.ts';
import { openOneSide } from './sides.ts';
import { fail, misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { interrupted, withAgent } from './with-agent.ts';

interface PartitionsFlags {
  readonly format: string;
  readonly canStop?: string;
  readonly wait: string;
  readonly from: string;
}

interface Question {
  readonly service: string | undefined;
  readonly node: string | undefined;
  readonly waitMs: number;
  readonly format: 'text' | 'json';
}

/** The delay between two looks at the registry while `-wait` is in effect. */
const againMs = 250;

export const partitionsSubcommand: SubcommandSpec<PartitionsFlags> = {
  name: 'partitions',
  summary: 'Show which partitions lack copies or are moving, and whether a server may stop.',
  usage: '[flags] [service]',
  failure: 'the service has no partitions, or the node of -can-stop must not stop',
  details:
    'A node can stop if each of its partitions has all its other copies, and at least one, on other nodes.',
  examples: [
    ['folkmoot partitions', 'all partitioned services'],
    ['folkmoot partitions -can-stop=b -wait=10m log', 'wait until b may stop'],
    ['folkmoot partitions -from=etcd://127.0.0.1:2379 -format=json', 'read etcd, and print JSON'],
  ],
  options: [
    new Option('--can-stop <node>', 'succeed only if this node can stop safely'),
    optionWithDefault('--wait <duration>', 'with -can-stop, keep trying for this long', '0'),
    optionWithDefault('--from <registry>', 'gossip, or a URL as for compare', 'gossip'),
    formatOption(),
  ],
  isRemote: true,
  run: async (context, { flags, positionals: [service, ...more] }) => {
    const [format, waitMs] = [demandFormat(flags.format), durationMs('wait', flags.wait)];
    if (more.length > 0) return misuse(context, 'partitions', 'Give at most one service.');
    if (waitMs > 0 && flags.canStop === undefined) {
      return misuse(context, 'partitions', '-wait needs -can-stop.');
    }
    const question = { service, node: flags.canStop, waitMs, format };
    const services = service === undefined ? undefined : [service];
    const failed = (error: unknown): Promise<number> => ownFailure(context, error);
    if (flags.from !== 'gossip') {
      return askBackend(context, question, flags.from, services).catch(failed);
    }
    return withAgent(context, { isOwn: true }, (client) => {
      // The cast is safe: the agent sends this type.
      const read = () => client.ask('folkmoot-instances', { services }) as Promise<Snapshot>;
      return answer(context, question, read).catch(failed);
    });
  },
};

async function askBackend(
  context: CommandContext,
  question: Question,
  url: string,
  services: readonly string[] | undefined,
): Promise<number> {
  await using side = await openOneSide(context, url, services);
  return await answer(context, question, () => firstValueFrom(side.snapshot$));
}

async function answer(
  context: CommandContext,
  { service, node, waitMs, format }: Question,
  read: () => Promise<Snapshot>,
): Promise<number> {
  const deadline = processNow() + waitMs;
  for (;;) {
    const statuses = statusesIn(await read());
    if (context.signal.aborted) return interrupted;
    const obstacle = node === undefined ? '' : obstacleOf(node, statuses);
    if (obstacle !== '' && processNow() < deadline) {
      await pause(againMs);
      continue;
    }
    if (format === 'json') context.out(json(statuses));
    else if (node === undefined) context.out(partitionsText(statuses));
    else if (obstacle === '') context.out(`${printable(node)} can stop.\n`);
    if (obstacle !== '') return fail(context, printable(obstacle));
    if (service === undefined || statuses.length > 0) return 0;
    return fail(context, `No instance of ${printable(service)} owns partitions.`);
  }
}

function statusesIn({ instances, outdated }: Snapshot): readonly PartitionStatus[] {
  const byService = new Map<string, ServiceInstance[]>();
  for (const instance of instances) {
    const key = nameKey(instance.service);
    if (byService.get(key)?.push(instance) === undefined) byService.set(key, [instance]);
  }
  return [...byService.keys()]
    .sort()
    .flatMap((key) => statusOfInstances(byService.get(key) ?? [], outdated !== '') ?? []);
}

/** An unknown node is an obstacle too, so that a mistyped name never passes for a safe one. */
function obstacleOf(node: string, statuses: readonly PartitionStatus[]): string {
  const found = statuses.flatMap(({ service, servers, ignored }) => {
    const own = servers.filter((server) => server.node === node);
    if (own.length > 0) return own.map(({ canStop, reason }) => ({ service, canStop, reason }));
    // Nothing is known about the other copies of an ignored instance's data.
    return ignored
      .filter((one) => one.node === node)
      .map(({ reason }) => ({ service, canStop: false, reason }));
  });
  if (found.length === 0) return `No node named ${node} owns partitions.`;
  const reasons = found.flatMap(({ service, canStop, reason }) =>
    canStop ? [] : [`${reason} (${service})`],
  );
  return reasons.length === 0 ? '' : `${node} must not stop: ${reasons.join('; ')}.`;
}
