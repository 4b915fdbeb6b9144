/** The bounds of the ports for DNS, HTTP and RPC. */

import type { Sections } from './bound-rows.ts';

export const portSections: Sections = {
  'The DNS port': [
    {
      seen: 'an answer is cut, and says so (TC)',
      bounds: {
        'ports/dns/dns-limits.ts': ['{udpBytesMax} by UDP, or fewer if the asker takes fewer'],
      },
    },
    {
      seen: 'a connection is closed, and counted (`refused`)',
      bounds: { 'ports/dns/dns-limits.ts': ['{connectionsMax} connections'] },
    },
    {
      seen: 'it is closed',
      bounds: { 'ports/dns/dns-limits.ts': ['{idleMs} without a complete query'] },
    },
    {
      seen: 'SERVFAIL',
      bounds: {
        'ports/dns/dns-limits.ts': [
          '{readyMsMax} for the node to become ready',
          '{unreadyQueriesMax} queries that wait for that',
        ],
      },
    },
  ],
  "The port for Consul's clients": [
    {
      seen: '413',
      bounds: { 'ports/consul-http/consul-http-limits.ts': ["{bodyBytesMax} of a request's body"] },
    },
    {
      seen: '431',
      bounds: {
        'ports/consul-http/consul-http-limits.ts': ['{headerBytesMax} of its URL and headers'],
      },
    },
    {
      seen: '408',
      bounds: {
        'ports/consul-http/consul-http-limits.ts': [
          '{headerMsMax} to send them',
          '{requestMsMax} for a whole request',
        ],
      },
    },
    {
      seen: '503',
      bounds: {
        'ports/consul-http/consul-http-limits.ts': ['{readyMsMax} for the node to become ready'],
      },
    },
    {
      seen: '429',
      bounds: {
        'ports/consul-http/consul-http-limits.ts': [
          '{waitersMax} requests that wait for news',
          '{connectionsMax} connections',
        ],
        'ports/ui/ui-limits.ts': ['{pagesMax} open [pages](PAGE.md)'],
      },
    },
    {
      seen: '400',
      bounds: {
        'ports/consul-http/consul-http-limits.ts': [
          '{filterLengthMax} characters of a filter',
          '{filterStepsMax} steps of its regular expressions',
        ],
      },
    },
    {
      seen: 'a connection is closed',
      bounds: {
        'ports/consul-http/consul-http-limits.ts': [
          '{unreadBytesMax} of the log that a client has not read',
        ],
      },
    },
  ],
  'The RPC port': [
    {
      seen: 'a connection is closed at once, and counted (`overflowed`)',
      bounds: { 'ports/rpc/limits.ts': ['{connectionsMax} clients'] },
    },
    {
      seen: 'it is closed, and counted (`refused`)',
      bounds: {
        'ports/rpc/limits.ts': [
          "{requestBytesMax} of a request's header or body",
          '{strangerBytesMax} before handshake and auth key',
          '{handshakeTimeoutMs} for these',
          '{writeTimeoutMs} to read what keeps the next request waiting',
          '{heldBytesMax} unread and unsent of all connections: the one that holds the most',
        ],
      },
    },
    {
      seen: 'it is closed',
      bounds: {
        'ports/rpc/limits.ts': [
          '{filterTagsMax} tags in `members-filtered`',
          "{filterProgramMax} steps of one expression's program",
          '{wrongKeysMax} wrong auth keys, each counted in `wrongKeys`',
        ],
      },
    },
    {
      seen: 'refused with an error',
      bounds: {
        'ports/rpc/limits.ts': [
          '{streamsPerConnectionMax} streams and queries of one connection, a monitor besides',
          '{readyWaitMs} of a command about services for a node that is not ready',
        ],
      },
    },
    {
      seen: 'records are left out and counted (`recordsDropped`); the next request waits',
      bounds: { 'ports/rpc/limits.ts': ['{unsentBytesMax} that a client has not read'] },
    },
    {
      seen: 'a watch skips to the latest state',
      bounds: {
        'ports/rpc/limits.ts': [
          '{unsentBytesMax} unread; states larger than {promptStateBytesMax} are sent at {stateBytesPerSecondMax} a second',
        ],
      },
    },
  ],
};
