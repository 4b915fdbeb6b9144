/**
 * A configuration key for each limit of the node and of the registry. Defaults and ranges are those
 * of the library, and a key's name follows from the limit's: `membersMax` is `members_max`.
 */

import { limitRules } from '../../node/number-rules.ts';
import { defaultLimits } from '../../node/profiles.ts';
import { registryDefaults, registryLimitRules } from '../../registry/registry-options.ts';
import type { RegistryLimits } from '../../registry/registry-options.ts';
import type { ConfigKey, Range } from './config-key.ts';

export interface LimitKey extends ConfigKey {
  readonly kind: 'integer' | 'duration';
  readonly initial: number;
  readonly range: Range;
}

/** The limits of the node for which Serf's agent has no key. */
const nodeHelp = {
  membersMax: 'members that are known at most',
  packetBytesMax: 'bytes of a UDP packet',
  broadcastQueueMax: 'messages that wait to be gossiped',
  awarenessMax: 'how many times longer an unhealthy node waits for a probe',
  eventSlots: 'Lamport times of user events that are remembered',
  querySlots: 'Lamport times of queries that are remembered',
  queryTimeoutMult: "factor of a query's default timeout",
  deadNodeReclaimMs: "when a failed member's name may move to another address; 0: never",
  leavePropagateDelayMs: 'how long a node stays after it has announced its leave',
  reapIntervalMs: 'how often failed and left members are reaped',
  recentIntentTimeoutMs: 'how long an intent about an unknown member is kept',
} as const satisfies Partial<Record<keyof typeof limitRules, string>>;

const registryHelp: Readonly<Partial<Record<keyof RegistryLimits, string>>> = {
  servicesPerNodeMax: 'services of one node',
  recordBytesMax: "bytes of one service's record",
  nodeBytesMax: 'bytes of the records of one node',
  catalogueBytesMax: 'bytes of the records of all nodes',
  serviceIdBytesMax: "bytes of a service's id",
  metaBytesMax: "bytes of a service's metadata",
  tagsMax: 'tags of a service',
  checksMax: 'checks of a service',
  bytesPerSecondMax: 'bytes a second for pushing changes',
  burstBytesMax: 'bytes that may be pushed at once',
  changeSetsPerSecondMax: 'pushes of own changes a second',
  changeSetsBurstMax: 'pushes that may follow one another at once',
  tombstonesMax: 'deregistrations of one node that are remembered',
  tombstoneTimeoutMs: 'how long a deregistration is remembered',
};

export type NodeLimit = keyof typeof nodeHelp;
export type RegistryLimit = keyof RegistryLimits;
type RegistryLimitName = `registry${Capitalize<RegistryLimit>}`;

// `Object.keys` and `Object.fromEntries` lose the types of the keys.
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

/** The registry's keys have a prefix, because a node has tags and tombstones too. */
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
