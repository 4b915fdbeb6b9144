/**
 * The bounds that cannot be set, by what users see at each. The words are here, the values in the
 * source.
 */

import type { Sections } from './bound-rows.ts';
import { tableOf } from './markdown.ts';
import { numberIn, numberText } from './numbers.ts';
import { portSections } from './port-bounds.ts';

const sections: Sections = {
  'Errors of your calls': [
    {
      seen: '`ERR_OPTION`',
      bounds: {
        'node/option-values.ts': ['{nameBytesMax} of a name', '{keysMax} keys'],
        'wire/limits.ts': ['{labelBytesMax} of a label'],
        'node/address-resolver.ts': ['{joinAddressesMax} addresses in one join'],
        'node/seeding/seed-options.ts': ['{seedsMax} seeds'],
        'node/query-options.ts': ['{queryTimeoutMsMax} for a query'],
        'node/delegates.ts': ['{verdictMsMax} for a delegate'],
        'node/number-rules.ts': ['{packetBytesHardMax} of a ping'],
      },
    },
    {
      seen: '`ERR_OPTION`, of services',
      bounds: {
        'registry/service-values.ts': ['{zoneBytesMax} of a zone'],
        'model/service.ts': [
          '{serviceNameLengthMax} characters of a name',
          '{serviceAddressBytesMax} of an address',
          'weight {weightMax}',
        ],
        'checks/check-spec.ts': ['{checkTimeMsMax} for a time of a check'],
        'checks/body-match.ts': ["{matchProgramMax} steps of an expression's program"],
      },
    },
    {
      seen: '`ERR_TAGS_SIZE`',
      bounds: { 'model/message-bounds.ts': ['{metaBytesMax} of encoded tags'] },
    },
    {
      seen: '`ERR_OVERLOAD`',
      bounds: {
        'core/own-events.ts': [
          '{eventsWaitingMax} own events that wait, once {eventsUnsentMax} wait to be passed on',
        ],
        'core/queries.ts': ['{runningQueriesMax} running queries'],
        'core/user-pings.ts': ['{userPingsMax} pings'],
        'node/keys.ts': ['{keyOperationsMax} key operations in a row'],
        'core/catalogue/owner.ts': ['{putsWaitingMax} registrations'],
        'registry/local-registration.ts': ['{registrationCallsMax} of one service'],
        'clients/chooser.ts': ['{waitingMax} requests that wait for an instance'],
        'clients/http/service-sockets.ts': [
          '{connectingMax} connections that one `node:http` agent opens',
        ],
        'ports/rpc/limits.ts': ['{requestsWaitingMax} unanswered requests of an RPC client'],
        'workers/port-protocol.ts': ['{requestsPendingMax} unanswered commands of a node'],
      },
    },
    {
      seen: '`ERR_BIND`',
      bounds: {
        'workers/udp-tcp-transport.ts': [
          '{bindAttemptsMax} attempts at a port free for UDP and TCP',
        ],
      },
    },
    {
      seen: '`ERR_WORKER`',
      bounds: {
        'workers/supervised-runtime.ts': [
          '{restartsMax} restarts of the thread in {windowMs}, after {backoffMsMin} to {backoffMsMax} each',
        ],
        'registry/registrar-client.ts': [
          'a request of the registry that lost the thread {registrarTriesMax} times',
        ],
      },
    },
  ],
  'What others send': [
    {
      seen: 'a packet, or the rest of it, is dropped (`too-large`)',
      bounds: {
        'wire/limits.ts': [
          '{packetBytesMax}',
          '{packetDecompressedBytesMax} decompressed',
          '{packetPartsMax} messages',
        ],
      },
    },
    {
      seen: 'dropped (`too-nested`)',
      bounds: {
        'wire/limits.ts': ['{packetNestingMax} compounds and compressions inside each other'],
        'wire/serf-reader.ts': ['{relayNestingMax} relay headers'],
      },
    },
    {
      seen: 'a stream is refused',
      bounds: {
        'wire/limits.ts': [
          '{streamEncryptedBytesMax} encrypted',
          '{streamUserBytesMax} of user data',
          '{streamBytesMax} plain or decompressed',
          '{streamNodesMax} nodes in a push/pull',
        ],
      },
    },
    {
      seen: 'an event or query is dropped (`too-large`)',
      bounds: { 'model/message-bounds.ts': ['{userEventBytesHardMax}, or what a packet carries'] },
    },
    {
      seen: 'a member is dropped (`bad-name`, `too-large`)',
      bounds: {
        'core/bounds.ts': ['{nodeNameLengthMax} characters of its name'],
        'model/message-bounds.ts': ['{metaBytesMax} of tags'],
      },
    },
    {
      seen: 'dropped (`bad-time`)',
      bounds: { 'model/lamport.ts': ['{lamportJumpMax} ahead of the own Lamport clock'] },
    },
    {
      seen: "a query's filter does not match",
      bounds: {
        'wire/limits.ts': [
          '{filterExpressionLengthMax} characters',
          '{filterProgramMax} steps of its program',
          'tried on the first {filterSubjectLengthMax} characters of a tag',
        ],
      },
    },
    {
      seen: 'dropped (`overload`)',
      bounds: {
        'core/relays.ts': ['{relaysMax} probes for others'],
        'core/held-events.ts': [
          '{heldEventsMax} events held while a join that ignores old ones runs',
        ],
        'core/catalogue/outputs.ts': ["{requestsMax} askers of a check's outputs"],
      },
    },
    {
      seen: 'turned away (`overload`, `acceptErrors`, `overflowed`)',
      bounds: {
        'workers/udp-tcp-transport.ts': ['{connectionsMax} TCP connections'],
        'workers/stream-server.ts': [
          '{streamsMax} streams being served',
          '{requestBytesMax} of their unfinished requests',
        ],
        'system/descriptors.ts': ['the last {descriptorsKept} file descriptors'],
      },
    },
    {
      seen: "a delegate's default is taken",
      bounds: {
        'core/delegate-calls.ts': [
          '{delegateCallsMax} calls',
          '{delegateCallBytesMax} of what waits for them',
        ],
      },
    },
  ],
  'A busy or blocked program': [
    {
      seen: 'a checkpoint replaces facts; events and log lines are left out, and counted',
      bounds: {
        'workers/port-protocol.ts': [
          '{batchesUntakenMax} batches of {factsPerBatchMax} facts and {messagesPerBatchMax} messages that the main thread has not taken, or {factsUntakenPerMember} facts for each member if that is more',
        ],
        'workers/outbox.ts': ['{notesPerBatchMax} log lines in each'],
      },
    },
    {
      seen: "answers are left out, and counted in the query's summary",
      bounds: { 'node/running-query.ts': ['{answersWaitingMax} that nobody has taken'] },
    },
    {
      seen: 'a query is not answered, and counted (`answersDropped`)',
      bounds: {
        'node/answers.ts': ['{answersRunningMax} that handlers are at work on'],
        'core/received-queries.ts': ['{openQueriesMax} unanswered ones, then the oldest'],
      },
    },
    {
      seen: 'a check that is slow lets the next one start',
      bounds: { 'checks/semaphore.ts': ['after {checkSlotMsMax}'] },
    },
    {
      seen: 'a check that has not passed yet waits for its interval',
      bounds: {
        'checks/check-host.ts': [
          '{checkStartRunsMax} quick retries of it',
          '{checkRetriesPerSecondMax} a second of all checks',
        ],
      },
    },
    {
      seen: 'the thread is lost, and started again',
      bounds: {
        'workers/thread-pool.ts': ['{workerHeapMbMax} MiB of heap'],
        'workers/supervised-runtime.ts': ['{startTimeoutMs} to start'],
      },
    },
    {
      seen: 'a shutdown goes on regardless',
      bounds: {
        'workers/worker-host.ts': ['{closeTimeoutMs} for the thread'],
        'workers/registrar-host.ts': ['{registrarCloseTimeoutMs} for checks'],
        'workers/snapshot-keeper.ts': ['{snapshotPatienceMs} for a disk that does not answer'],
      },
    },
  ],
  'Joining, leaving and files': [
    {
      seen: 'a burst of joins is answered',
      bounds: {
        'core/join-batch.ts': [
          "after {waitMsMax} or {batchJoinsMax} joins; at once beyond {stateBytesMax} of Serf's state",
        ],
      },
    },
    {
      seen: 'further addresses wait, or are not tried',
      bounds: {
        'core/join-pace.ts': ['{joinConcurrencyMax} of a join at once'],
        'node/address-resolver.ts': ['{hostAddressesMax} of one host name'],
      },
    },
    {
      seen: 'a look-up of seeds fails, and is repeated',
      bounds: {
        'node/seeding/seed-search.ts': ['after {lookUpMsMax}'],
        'seeds/exec.ts': ['{execOutputBytesMax} of output of `exec=`'],
      },
    },
    {
      seen: 'further seeds wait for the next look-up',
      bounds: {
        'node/seeding/seed-pace.ts': ['{dialsPerLookUpMax} dials of a node that has a cluster'],
      },
    },
    {
      seen: 'a snapshot forgets the member that failed first',
      bounds: { 'snapshot/snapshot-fold.ts': ['beyond {failedMax} failed members'] },
    },
    {
      seen: "a registry's connection counts as lost; on Consul, that service is skipped",
      bounds: {
        'backends/http-servers.ts': ['{bodyBytesMax} of an answer of Consul or etcd'],
        'backends/zookeeper/zk-connection.ts': ['{frameBytesMax} of a message of ZooKeeper'],
      },
    },
    {
      seen: 'a leave is spread by gossip alone',
      bounds: {
        'core/leaving.ts': ['beyond {farewellsMax} members; fewer are notified directly'],
      },
    },
    {
      seen: 'a file is no snapshot, or no keyring',
      bounds: {
        'snapshot/snapshot-file.ts': ['{snapshotBytesMax}'],
        'workers/keyring-file.ts': ['{keyringBytesMax}'],
      },
    },
    {
      seen: 'the file of registrations is set aside',
      bounds: { 'agent/daemon/registrations-file.ts': ['{registrationsFileBytesMax}'] },
    },
    {
      seen: 'the agent does not start',
      bounds: {
        'agent/config/config-files.ts': [
          '{configFileBytesMax} of one configuration file',
          '{configFilesMax} files',
        ],
        'agent/daemon/tags-file.ts': ['{tagsFileBytesMax} of tags file'],
        'seeds/mdns/mdns-names.ts': ["{labelBytesMax} of a cluster's name for mDNS"],
      },
    },
    {
      seen: '`node.why` leaves out the middle',
      bounds: { 'diagnostics/journal/explanation.ts': ['{stepsMax} steps'] },
    },
  ],
  ...portSections,
};

export function boundsTables(): string {
  return Object.entries(sections)
    .map(([title, rows]) => {
      const lines = rows.map(({ seen, bounds }) => [
        seen,
        Object.entries(bounds)
          .flatMap(([path, phrases]) => phrases.map((phrase) => phraseText(path, phrase)))
          .join(', '),
      ]);
      return `### ${title}\n\n${tableOf(['what happens', 'bounds'], lines)}`;
    })
    .join('\n\n');
}

function phraseText(path: string, phrase: string): string {
  return phrase.replaceAll(/\{(?<name>\w+)\}/g, (_, name: string) =>
    numberText(name, numberIn(path, name)),
  );
}
