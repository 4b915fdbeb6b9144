/** The limits that a program's calls meet, for the tables in docs/api/limits.md. */

import type { Sections } from './bound-rows.ts';

export const callSections: Sections = {
  'Your calls': [
    {
      seen: 'The call fails with `ERR_OPTION`',
      bounds: {
        'node/options/option-values.ts': [
          '{nameBytesMax} in the name of a node',
          '{keysMax} keys in the option `keys`',
        ],
        'wire/limits.ts': ['{labelBytesMax} in a label'],
        'node/joining/address-resolver.ts': ['{joinAddressesMax} addresses in one call of `join`'],
        'node/seeding/seed-options.ts': ['{seedsMax} seeds'],
        'node/messaging/query-options.ts': ['{queryTimeoutMsMax} as the timeout of a query'],
        'node/delegates.ts': ['{verdictMsMax} as the timeout of a delegate'],
        'node/options/limits.ts': ['{packetBytesHardMax} in a ping'],
        'registry/options/service-values.ts': ['{zoneBytesMax} in the name of a zone'],
        'registry/partitions/claims/claim.ts': ['{countMax} partitions of a service'],
        'registry/partitions/service-partitions.ts': ['{copiesMax} copies of a partition'],
        'registry/partitions/calls/tickets.ts': ['{ticketLengthMax} characters in a ticket'],
        'model/services/service.ts': [
          '{serviceNameLengthMax} characters in the name of a service',
          '{serviceAddressBytesMax} in the address of a service',
          '{weightMax} as the weight of a service',
        ],
        'checks/check-spec.ts': ['{checkTimeMsMax} as an interval, timeout or TTL of a check'],
        'checks/body-match.ts': [
          '{matchProgramMax} instructions in the `match` expression of a check',
        ],
      },
    },
    {
      seen: 'The call fails with `ERR_TAGS_SIZE`',
      bounds: {
        'model/messages/message-bounds.ts': ['{metaBytesMax} of encoded tags for one node'],
      },
    },
    {
      seen: 'The wait ends, and the events are delivered',
      bounds: {
        'node/messaging/first-join.ts': [
          '{eventsDelayedMax} calls of `emit` that wait for the first join, for up to {delayMsMax}',
        ],
      },
    },
    {
      seen: 'The call fails with `ERR_OVERLOAD`',
      bounds: {
        'core/messaging/own-events.ts': [
          '{eventsWaitingMax} waiting calls of `emit`. Calls wait while the gossip queue has {eventsUnsentMax} unsent events',
        ],
        'core/messaging/queries.ts': ['{runningQueriesMax} running queries'],
        'core/detection/user-pings.ts': ['{userPingsMax} running pings'],
        'node/messaging/keys.ts': ['{keyOperationsMax} pending key operations'],
        'core/replication/owner.ts': [
          '{putsWaitingMax} registry calls that wait for their broadcast',
        ],
        'registry/own-services/call-queue.ts': [
          '{registrationCallsMax} pending calls on one registration',
        ],
        'registry/partitions/calls/sender.ts': [
          '{quorumCallsMax} writes and reads of a partitioned service that wait for a quorum',
        ],
        'registry/partitions/calls/answers.ts': ['{storingMax} writes that one holder is storing'],
        'clients/routing/upstream.ts': ['{waitingMax} client requests that wait for an instance'],
        'ports/rpc/limits.ts': ['{requestsWaitingMax} pending requests of an RPC client'],
        'workers/channel/port-protocol.ts': ['{requestsPendingMax} pending commands of a node'],
      },
    },
    {
      seen: 'The holder is asked only if the others are no quorum, and catches up later',
      bounds: {
        'registry/partitions/calls/quorum-call.ts': [
          '{openRequestsMax} open requests of writes and reads to one holder',
        ],
      },
    },
    {
      seen: 'The oldest entry is dropped',
      bounds: {
        'clients/balancing/instance-records.ts': [
          '{recordedServicesMax} services whose instances one client keeps records of',
        ],
      },
    },
    {
      seen: 'The oldest series of `folkmoot_client_avoided_total` is dropped, and later restarts from 0. Clients still avoid the instance',
      bounds: {
        'registry/lookup/avoidances.ts': [
          '{avoidanceCountersMax} counters of instances that clients avoid',
        ],
      },
    },
    {
      seen: 'The client forgets what it has measured for the oldest name, and emits a process warning',
      bounds: { 'clients/routing/router.ts': ['{upstreamsMax} host names that one client calls'] },
    },
    {
      seen: 'The least recently used counter is dropped, and later begins at a random instance',
      bounds: {
        'registry/lookup/round-robin.ts': [
          '{roundRobinCountersMax} counters of the strategy `round-robin`',
        ],
      },
    },
    {
      seen: 'The least recently used pool is closed',
      bounds: {
        'clients/undici/instance-pools.ts': [
          '{poolsMax} connection pools of a dispatcher, or {poolsPerAddressMax} for each instance in use if that is more. Each server name needs its own pool',
        ],
      },
    },
    {
      seen: 'Each channel uses a random subset, and emits a process warning',
      bounds: {
        'clients/grpc/inner-balancer.ts': [
          '{innerEndpointsMax} instances for a gRPC channel that names a load balancer other than `round_robin`',
        ],
      },
    },
    {
      seen: '`createNode` fails with `ERR_BIND`',
      bounds: {
        'workers/network/udp-tcp-transport.ts': [
          '{bindAttemptsMax} attempts to find a port that is free for both UDP and TCP, if you bind to port 0',
        ],
      },
    },
    {
      seen: 'The node shuts down with `ERR_WORKER`',
      bounds: {
        'options/machine-defaults.ts': [
          '{restartsMax} restarts of the worker thread in {windowMs}. Each restart is delayed by {backoffMsMin} to {backoffMsMax}',
        ],
      },
    },
    {
      seen: 'Further ones count towards `attemptsMax`',
      bounds: {
        'clients/routing/upstream.ts': [
          '{skipsMax} attempts of one request that have sent nothing to a node that does not answer pings',
        ],
      },
    },
    {
      seen: 'The call fails with `ERR_WORKER`',
      bounds: {
        'registry/own-services/registrar-client.ts': [
          '{registrarTriesMax} attempts of one registry call, if the worker thread dies during each attempt',
        ],
      },
    },
  ],
};
