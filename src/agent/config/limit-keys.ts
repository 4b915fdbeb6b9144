/** Derives a configuration key for each limit of the node and the registry: `membersMax` becomes `members_max`. */

import { limitRules } from '../../node/options/limits.ts';
import { defaultLimits } from '../../node/options/profiles.ts';
import { registryDefaults, registryLimitRules } from '../../registry/options/registry-options.ts';
import type { RegistryLimits } from '../../registry/options/registry-options.ts';
import type { ConfigKey, Range } from './config-key.ts';

export interface LimitKey extends ConfigKey {
  readonly kind: 'integer' | 'duration';
  readonly initial: number;
  readonly range: Range;
}

/** Help texts for the node's limits. Limits that already have a configuration key in Serf are not listed here. */
const nodeHelp = {
  membersMax: 'maximum number of known members',
  packetBytesMax: 'maximum size of a UDP packet, in bytes',
  broadcastQueueMax: 'maximum number of messages that wait to be gossiped',
  awarenessMax: 'maximum factor by which an unhealthy node slows down its probes',
  eventSlots: 'for how many Lamport times user events are remembered',
  querySlots: 'for how many Lamport times queries are remembered',
  queryTimeoutMult: 'multiplier for the default timeout of a query',
  deadNodeReclaimMs: "time after which another address may take a failed member's name; 0: never",
  leavePropagateDelayMs: 'how long a node stays after it has announced its leave',
  reapIntervalMs: 'how often expired members are removed from the list',
  recentIntentTimeoutMs: 'how long a join or leave intent for an unknown member is kept',
} as const satisfies Partial<Record<keyof typeof limitRules, string>>;

const registryHelp: Readonly<Partial<Record<keyof RegistryLimits, string>>> = {
  servicesPerNodeMax: 'maximum number of services on one node',
  recordBytesMax: 'maximum size of one service record, in bytes',
  nodeBytesMax: 'maximum size of all service records of one node, in bytes',
  catalogueBytesMax: 'maximum size of all service records in the cluster, in bytes',
  serviceIdBytesMax: 'maximum size of a service id, in bytes',
  metaBytesMax: "maximum size of a service's metadata, in bytes",
  tagsMax: 'maximum number of tags of a service',
  checksMax: 'maximum number of checks of a service',
  bytesPerSecondMax: 'bandwidth for pushing service changes, in bytes per second',
  burstBytesMax: 'maximum burst of pushed service changes, in bytes',
  changeSetsPerSecondMax: 'how many times per second this node may push its changes',
  changeSetsBurstMax: 'maximum number of pushes in one burst',
  tombstonesMax: 'how many deregistrations are remembered for each node',
  tombstoneTimeoutMs: 'how long a deregistration is remembered',
};

export type NodeLimit = keyof typeof nodeHelp;
export type RegistryLimit = keyof RegistryLimits;
type RegistryLimitName = `registry${Capitalize<RegistryLimit>}`;

// The cast is needed, because `Object.keys` and `Object.fromEntries` lose the types of the keys.
export const nodeLimits = Object.keys(nodeHelp) as readonly NodeLimit[];
export const registryLimits = Object.keys(registryLimitRules) as readonly RegistryLimit[];

export const nodeLimitKeys = Object.fromEntries(
  nodeLimits.map((limit) => [
    limit,
    limitKey(limit, nodeHelp[limit], defaultLimits[limit], limitRules[limit]),
  ]),
) as Readonly<Record<NodeLimit, LimitKey>>;

export const registryLimitKeys = Object.fromEntries(
  registryLimits.map((limit) => {
    const name = registryLimitName(limit);
    const help = registryHelp[limit] ?? '';
    return [name, limitKey(name, help, registryDefaults.limits[limit], registryLimitRules[limit])];
  }),
) as Readonly<Record<RegistryLimitName, LimitKey>>;

/** Adds the prefix `registry` to the name of a registry limit, because some node limits have similar names. */
export function registryLimitName(limit: RegistryLimit): RegistryLimitName {
  return `registry${limit.replace(/^./, (first) => first.toUpperCase())}` as RegistryLimitName;
}

function limitKey(name: string, help: string, initial: number, range: Range): LimitKey {
  return {
    name: name.replace(/Ms$/, '').replaceAll(/[A-Z]/g, (capital) => `_${capital.toLowerCase()}`),
    kind: name.endsWith('Ms') ? 'duration' : 'integer',
    help,
    initial,
    range,
    isZeroValid: range.min === 0,
    own: true,
  };
}
