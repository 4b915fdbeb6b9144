/**
 * Where Folkmoot answers Consul's HTTP API differently from Consul 1.8.7, and why. Tests compare all recorded answers:
 * what differs there has a name here.
 */

import { tableOf } from './markdown.ts';

/** By name: what is different, what Folkmoot does, and why. */
export const consulDifferences = {
  missing: [
    'key-value store, sessions, ACL, Connect, prepared queries, namespaces',
    'are refused with a sentence: 501; 404 for Connect, 401 for ACL, 400 for `Kind`, `Proxy` and `Connect` of a service. `Token` in a definition has no effect',
    'They need consensus.',
  ],
  external: [
    '`catalog/register`, `EnableTagOverride`',
    'The first is refused (501): register an outside `Address` at an agent. The second is only shown',
    'Only its agent changes a service.',
  ],
  servers: [
    'servers',
    'The service `consul` has no instances, each node calls itself the leader, `?wan` shows the same members, `X-Cache` is always `HIT`',
    'There are none: each agent answers from memory.',
  ],
  outputs: [
    '`Output` of a check',
    'Only its own agent shows it, in the words of [CHECKS](CHECKS.md); [`folkmoot resolve`](CLI.md) fetches it from there',
    'It would be gossiped to all members at each run.',
  ],
  firstRun: [
    'when checks run',
    'A check runs at once, and is repeated quickly until it passes; an alias follows at once. A TTL check keeps its status over a restart, also if it has never reported',
    'A service is usable as soon as it is healthy, and a restart does not take it out.',
  ],
  copies: [
    '`ServiceName` and `ServiceTags` of a check; empty `Meta`',
    'The first two follow changes of the service. Empty `Meta` is `null` in `health/service` and `catalog/node`, also if `{}` was sent',
    'A service and its checks are one record.',
  ],
  kinds: [
    '`DockerContainerID`, `Shell`, `H2PING`, `UDP`, `OSService`, `SocketPath`, `Locality`',
    'are refused by name (400)',
    'A script check or `Meta` does the same.',
  ],
  bodies: [
    'invalid requests',
    'Zero values, `snake_case` for every key and any number of `Meta` pairs are accepted; a check whose target is no URL or address is refused. Errors say more',
    'Clients send the former; the latter could never pass.',
  ],
  metadata: [
    'nodes',
    'Their metadata is the tags of the member, and they have a coordinate from the start',
    'They are members as in Serf.',
  ],
  events: [
    'events',
    'go to all members: `?node`, `?service` and `?tag` are refused (501)',
    'They are Serf’s user events, which have no filter.',
  ],
  process: [
    '`agent/metrics`, `agent/host`; in a program also `agent/reload`, `agent/monitor`',
    'Metrics have [other names](METRICS.md), and need `?format=prometheus`. The others are refused (501)',
    'They describe Consul’s own process; a program has its own configuration and log.',
  ],
} as const satisfies Readonly<Record<string, readonly [string, string, string]>>;

export type ConsulDifference = keyof typeof consulDifferences;

export function consulDifferencesTable(): string {
  return tableOf(['what', 'in Folkmoot', 'why'], Object.values(consulDifferences));
}
