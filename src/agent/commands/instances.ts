/** `folkmoot instances`: lists the instances of a service, and says why each troubled one is so. */

import { avoidancesOf } from '../../model/services/avoidance.ts';
import { placeOf } from '../../model/services/place.ts';
import type { ServiceStep } from '../../model/services/service-step.ts';
import { isOfNode } from '../../model/services/service-node-check.ts';
import { problemOf, worstInstanceFirst } from '../../model/services/service-summary.ts';
import { nodeRecordService } from '../../model/services/service.ts';
import type { RpcClient } from '../../ports/rpc/client/rpc-client.ts';
import type { InstancesResponse } from '../../ports/rpc/extensions/registry-commands.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { isHealthy } from '../../registry/lookup/selection.ts';
import type { CommandContext } from './command-context.ts';
import { booleanOption, requireFormat, formatOption } from './flags.ts';
import { fetchProblems } from './instances-checks.ts';
import { historyText } from './instances-history.ts';
import { instancesText } from './instances-view.ts';
import type { ExplainedInstance } from './instances-view.ts';
import { json, ownFailure } from './own.ts';
import { printable } from './printable.ts';
import { fail, misuse } from './subcommand.ts';
import type { SubcommandSpec } from './subcommand.ts';
import { serviceNames, unknownText } from './unknown-service.ts';
import { interrupted, withAgent } from './with-agent.ts';

interface InstancesFlags {
  readonly format: string;
  readonly history: boolean;
}

interface Question {
  readonly service: string;
  readonly format: 'text' | 'json';
}

export const instancesSubcommand: SubcommandSpec<InstancesFlags> = {
  name: 'instances',
  summary: 'List the instances of a service, and show why any of them is out.',
  usage: '[flags] <service>',
  failure: 'the service has no instance, healthy or not',
  details:
    'Troubled instances come first, each with how long it has had its status, and with the output of its failing checks, its reason for maintenance, its failed member, or the callers that avoid it.',
  examples: [
    ['folkmoot instances web', 'all instances of web'],
    ['folkmoot instances -history web', 'when they came, turned critical, recovered or went'],
    [
      "folkmoot instances -format=json web | jq '.[] | select(.isUsable | not)'",
      'the instances that are out, with the whole output of their checks',
    ],
  ],
  options: [
    booleanOption('--history', 'list what has happened to the instances, oldest first'),
    formatOption(),
  ],
  isRemote: true,
  run: async (context, { positionals, flags }) => {
    const [service = '', ...more] = positionals;
    if (service === '') return misuse(context, 'instances', 'A service must be named.');
    if (more.length > 0) return misuse(context, 'instances', 'One service at a time.');
    const format = requireFormat(flags.format);
    const show = flags.history ? showHistory : showInstances;
    return withAgent(context, { isOwn: true }, (client) =>
      show(context, client, { service, format }).catch((error) => ownFailure(context, error)),
    );
  },
};

async function showHistory(
  context: CommandContext,
  client: RpcClient,
  { service, format }: Question,
): Promise<number> {
  const answer = await client.ask('folkmoot-history', { service });
  const steps = answer as readonly ServiceStep[]; // The agent sends this type.
  const entries = steps.map(({ at, status, text }) => ({ at, status, text }));
  context.out(format === 'json' ? json(entries) : historyText(service, steps));
  return 0;
}

async function showInstances(
  context: CommandContext,
  client: RpcClient,
  { service, format }: Question,
): Promise<number> {
  const answer = await client.ask('folkmoot-instances', {
    services: [service, nodeRecordService],
    avoided: true,
  });
  const { outdated, unlisted = '', ...listed } = answer as InstancesResponse; // The agent sends this type.
  const instances = await explained(context, listed);
  if (context.signal.aborted) return interrupted;
  if (outdated !== '') context.err(`The registry is frozen. ${printable(outdated)}\n`);
  if (unlisted !== '') context.err(`${printable(unlisted)}\n`);
  if (format === 'json') context.out(json(instances));
  if (instances.length === 0)
    return fail(context, unknownText(service, await serviceNames(client)));
  if (format === 'text') context.out(instancesText(instances, context.terminal, Date.now()));
  return 0;
}

/** `records` holds the service's instances, and the records in which nodes publish their own checks. */
async function explained(
  context: CommandContext,
  { instances: records, failed, avoided = [] }: Omit<InstancesResponse, 'outdated'>,
): Promise<readonly ExplainedInstance[]> {
  const failedSince = new Map(failed.map(([node, ageMs]) => [node, Date.now() - ageMs]));
  const callers = new Map(avoided.map((one) => [placeOf(one), one.callers]));
  const avoidances = avoidancesOf(avoided);
  const withAvoidance = (one: ServiceInstance) =>
    avoidances.size === 0 ? one : { ...one, avoidance: avoidances.get(placeOf(one)) };
  const instances = records
    .filter(({ service }) => service !== nodeRecordService)
    .map((one) => ({ ...one, checks: one.checks.filter((check) => !isOfNode(check)) }))
    .toSorted((a, b) => worstInstanceFirst(withAvoidance(a), withAvoidance(b)));
  const owners = new Set(instances.map(({ node }) => node));
  const nodeRecords = records.filter(
    ({ service, node, status }) =>
      service === nodeRecordService && status !== 'passing' && owners.has(node),
  );
  const problems = await fetchProblems(context, [...instances, ...nodeRecords]);
  const ofNodes = new Map(nodeRecords.map((record) => [record.node, problems.get(record)?.checks]));
  const all = instances.map((instance) => ({
    ...instance,
    isUsable: isHealthy(instance),
    trouble: problemOf(withAvoidance(instance)),
    avoidedBy: callers.get(placeOf(instance)) ?? [],
    troubleSince: problems.get(instance)?.since ?? failedSince.get(instance.node) ?? null,
    failingChecks: problems.get(instance)?.checks ?? [],
    failingNodeChecks: ofNodes.get(instance.node) ?? [],
  }));
  return all.toSorted((a, b) => Number(a.trouble === '') - Number(b.trouble === ''));
}
