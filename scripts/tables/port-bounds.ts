/** The limits of the DNS, HTTP and RPC ports, of mDNS, and of the socket of a shared node. */

import type { Sections } from './bound-rows.ts';

const dns = 'ports/dns/dns-limits.ts';
const http = 'ports/consul-http/consul-http-limits.ts';
const rpc = 'ports/rpc/limits.ts';

export const portSections: Sections = {
  'The DNS port': [
    {
      seen: 'The query gets FORMERR. Over TCP, an oversized query closes the connection',
      bounds: {
        [dns]: ['{queryBytesMax} in a query', '{queryRecordsMax} questions and records in a query'],
      },
    },
    {
      seen: 'The response is truncated and has the TC flag',
      bounds: { [dns]: ['{udpBytesMax} in a UDP response, or less if the client accepts less'] },
    },
    {
      seen: 'The new connection is closed, and counted as `refused`',
      bounds: { [dns]: ['{connectionsMax} open TCP connections'] },
    },
    {
      seen: 'The connection is closed',
      bounds: { [dns]: ['{idleMs} without a complete query on a TCP connection'] },
    },
    {
      seen: 'The query gets SERVFAIL',
      bounds: {
        [dns]: [
          '{readyMsMax} of waiting for the node to become ready',
          '{unreadyQueriesMax} queries that wait for the node to become ready',
        ],
      },
    },
  ],
  "The port for Consul's clients": [
    { seen: 'Status 413', bounds: { [http]: ['{bodyBytesMax} in a request body'] } },
    { seen: 'Status 431', bounds: { [http]: ['{headerBytesMax} of URL and headers'] } },
    {
      seen: 'Status 408',
      bounds: {
        [http]: ['{headerMsMax} to send the headers', '{requestMsMax} to send a whole request'],
      },
    },
    {
      seen: 'Status 503',
      bounds: { [http]: ['{readyMsMax} of waiting for the node to become ready'] },
    },
    {
      seen: 'Status 429',
      bounds: {
        [http]: ['{waitersMax} blocking queries', '{connectionsMax} open connections'],
        'ports/ui/ui-limits.ts': ['{pagesMax} open [web pages](../reference/PAGE.md)'],
      },
    },
    {
      seen: 'Status 400',
      bounds: {
        [http]: [
          '{parametersMax} query parameters',
          '{filterLengthMax} characters in a filter',
          '{filterStepsMax} steps to compile and match the regular expressions of a filter',
        ],
      },
    },
    {
      seen: 'Status 500, as for any invalid filter',
      bounds: {
        'ports/consul-http/filter/parse-filter.ts': ['{nestingMax} levels of nesting in a filter'],
      },
    },
    {
      seen: 'The connection is closed',
      bounds: {
        [http]: [
          '{pipelinedMax} pipelined requests waiting on one connection',
          '{unreadBytesMax} of log lines that a client has not read',
        ],
      },
    },
    {
      seen: 'The connections with the oldest bodies are closed',
      bounds: {
        [http]: ['{heldBytesMax} of unfinished request bodies and unread responses in total'],
      },
    },
  ],
  'The RPC port': [
    {
      seen: 'The new connection is closed, and counted as `overflowed`',
      bounds: { [rpc]: ['{connectionsMax} connected clients'] },
    },
    {
      seen: 'The connection is closed, and counted as `refused`',
      bounds: {
        [rpc]: [
          '{requestBytesMax} in the header or body of a request',
          '{strangerBytesMax} in a header or body before the client has authenticated',
          '{handshakeTimeoutMs} for the handshake and authentication',
          '{writeTimeoutMs} to read a response that blocks the next request',
        ],
      },
    },
    {
      seen: 'The connection with the most buffered data is closed, and counted as `refused`',
      bounds: { [rpc]: ['{heldBytesMax} buffered on all connections together'] },
    },
    {
      seen: 'The admin request fails',
      bounds: {
        'registry/remote-admin/nonces.ts': [
          '{adminRequestsMax} admin requests to one process within 30 s',
        ],
        'registry/remote-admin/remote-admin.ts': [
          '{adminTriesMax} attempts to get an answer to each step of an admin request',
        ],
      },
    },
    {
      seen: 'The text is truncated',
      bounds: {
        'registry/remote-admin/remote-admin.ts': [
          '{adminTextLengthMax} characters in the error of an admin request, and of its reason in the history',
        ],
      },
    },
    {
      seen: '`members-filtered` closes the connection. `query` gets an error',
      bounds: {
        [rpc]: [
          '{filterTagsMax} tags in a filter',
          '{filterLengthMax} characters in all regular expressions of a filter',
          '{filterCompileStepsMax} steps to compile all regular expressions of a filter',
        ],
      },
    },
    {
      seen: 'The connection is closed',
      bounds: {
        [rpc]: [
          '{filterProgramMax} instructions in one compiled expression of `members-filtered`',
          '{wrongKeysMax} wrong auth keys on one connection',
        ],
      },
    },
    {
      seen: 'The command gets an error',
      bounds: {
        [rpc]: [
          '{streamsPerConnectionMax} streams and queries on one connection',
          '{filterLengthMax} characters in the event filter of a stream',
          '{readyWaitMs} of waiting for the registry to become ready',
        ],
      },
    },
    {
      seen: 'Stream records are dropped and counted as `recordsDropped`. The next request waits',
      bounds: { [rpc]: ['{unsentBytesMax} that a client has not read'] },
    },
    {
      seen: 'A watch skips to the latest state',
      bounds: {
        [rpc]: ['{stateBytesPerSecondMax} a second for states larger than {promptStateBytesMax}'],
      },
    },
  ],
  'Other input from sockets': [
    {
      seen: 'The remaining filters match nothing, and their queries are counted as `too-large`',
      bounds: {
        'core/messaging/queries.ts': [
          '{packetFilterStepsMax} steps for the query filters in one gossip packet',
        ],
      },
    },
    {
      seen: 'The message is ignored, and counted as `unreadable`',
      bounds: {
        'seeds/mdns/mdns-reader.ts': [
          '{mdnsMessageBytesMax} in an mDNS message',
          '{mdnsRecordsMax} questions and records in an mDNS message',
        ],
      },
    },
    {
      seen: 'The question is ignored, and counted as `unanswered`',
      bounds: { 'seeds/mdns/mdns-limits.ts': ['{mdnsAnswersMax} mDNS answers a second'] },
    },
    {
      seen: 'The next look-up finds the other members',
      bounds: { 'seeds/mdns/mdns-limits.ts': ['{mdnsNamesMax} members found by one mDNS look-up'] },
    },
    {
      seen: 'The connection is closed',
      bounds: {
        'workers/sharing/message-socket.ts': [
          "{messageBytesMax} in a message on a shared node's socket",
        ],
        'workers/sharing/secondary-server.ts': [
          "{helloMsMax} of silence before the first message on a shared node's socket",
        ],
      },
    },
  ],
};
