/**
 * Where Folkmoot answers Consul's HTTP API differently from Consul 1.8.7, and why. Tests compare all recorded answers:
 * what differs there has a name here.
 */

import { tableOf } from './markdown.ts';

/** By name: what is different, what Folkmoot does, and why. */
export const consulDifferences = {
  missing: [
    'key-value store, sessions, ACL, Connect, prepared queries, namespaces',
    'Requests are refused with an explanation. The status is 501, except 404 for Connect, 401 for ACL, and 400 for a parameter such as `?ns`. With `http_empty_kv`, a read of a key gets 404. A service with `Kind`, `Proxy` or `Connect` gets 400. `Token` in a definition is ignored.',
    'These features need consensus.',
  ],
  external: [
    '`catalog/register`, `EnableTagOverride`',
    '`catalog/register` is refused (501). Register an external service at any agent, with its `Address`. `EnableTagOverride` is stored but has no effect.',
    'Only the agent that owns a service can change it.',
  ],
  servers: [
    'Consul servers',
    'The service `consul` has no instances. Each node reports itself as the leader. `?wan` lists the same members, and `X-Cache` is always `HIT`.',
    'Folkmoot has no servers. Each agent answers from memory.',
  ],
  outputs: [
    '`Output` of a check',
    'Only the agent that runs the [check](CHECKS.md) shows its output, and the wording differs from Consul’s. In a program, [`registry.outputs`](CHECKS.md) fetches the output from that agent.',
    'Otherwise every run of a check would be gossiped to all members.',
  ],
  firstRun: [
    'timing of checks',
    'A new check runs at once, and is retried quickly until it passes. An alias check follows its target at once. A TTL check keeps its status across a restart, even if it has never received a report.',
    'A service becomes available as soon as it is healthy, and stays available during a restart.',
  ],
  copies: [
    '`ServiceName` and `ServiceTags` of a check; empty `Meta`',
    '`ServiceName` and `ServiceTags` change when the service changes. `health/service` and `catalog/node` show empty `Meta` as `null`, even if the client sent `{}`.',
    'A service and its checks are stored as one record.',
  ],
  kinds: [
    '`DockerContainerID`, `H2PING`, `UDP`, `OSService`, `SocketPath`, `Locality`, `Ports`',
    'These fields are refused (400), and the error names the field.',
    'You can use a script check or `Meta` instead, and one service for each port.',
  ],
  bodies: [
    'validation of requests',
    'Folkmoot accepts unknown fields with zero values, `snake_case` for every key, and any number of `Meta` pairs. It refuses a check whose target is not a valid URL or address, and removes the brackets around an IPv6 `Address`. A check sends the values of a header in one line. Error messages are more detailed.',
    'Real clients send such fields. A check with an invalid target could never pass.',
  ],
  metadata: [
    'nodes',
    'The metadata of a node is its member tags. A node has a coordinate from the start.',
    'Nodes are Serf members.',
  ],
  events: [
    'events',
    'Every event goes to all members. `?node`, `?service` and `?tag` are refused (501).',
    'Events are Serf’s user events, which have no filters.',
  ],
  process: [
    '`agent/metrics`, `agent/host`, `agent/reload`, `agent/monitor`',
    '`agent/metrics` needs `?format=prometheus`, and returns [Folkmoot’s metrics](../operations/METRICS.md). `agent/host` is refused (501). A node that is embedded in a program also refuses `agent/reload` and `agent/monitor`.',
    'These endpoints describe Consul’s own process. A program has its own configuration and log.',
  ],
} as const satisfies Readonly<Record<string, readonly [string, string, string]>>;

export type ConsulDifference = keyof typeof consulDifferences;

export function consulDifferencesTable(): string {
  return tableOf(['feature', 'behaviour in Folkmoot', 'reason'], Object.values(consulDifferences));
}
