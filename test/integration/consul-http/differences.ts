/** What is answered to the recorded requests where that is not what Consul answered. */

import { expect } from 'vitest';
import type { ConsulDifference } from '../../../scripts/tables/consul-differences.ts';

interface Difference {
  readonly why: ConsulDifference;
  /** What is different in the answer. */
  readonly answer: {
    readonly status?: number;
    readonly headers?: Readonly<Record<string, unknown>>;
    readonly json?: unknown;
    readonly text?: unknown;
  };
  /** A request that brings the node into the state of Consul, so that the next answers can be compared. */
  readonly instead?: { readonly path?: string; readonly body: unknown };
}

function refused(why: ConsulDifference, status: number, text: RegExp): Difference {
  return {
    why,
    answer: {
      status,
      headers: { 'content-type': 'text/plain; charset=utf-8' },
      text: expect.stringMatching(text),
    },
  };
}

const external = refused('external', 501, /^Folkmoot lists what its members.*Address/);
const noExternal: Difference = { why: 'external', answer: { json: [] } };
const noStore = refused('missing', 501, /^Folkmoot has no key-value store/);
const coordinates: Difference = {
  why: 'metadata',
  answer: { status: 200, json: [{ Node: 'golden-1', Segment: '', Coord: expect.any(Object) }] },
};

/** By group and name of the recording. */
export const differences: Readonly<Record<string, Difference | undefined>> = {
  'http/003-agent-self': {
    why: 'servers',
    answer: {
      headers: { 'content-type': 'application/json' },
      json: expect.objectContaining({
        Config: expect.objectContaining({ NodeName: 'golden-1', Server: false, Version: '1.8.7' }),
        Coord: expect.objectContaining({ Vec: expect.any(Array) }),
        Member: expect.objectContaining({ Name: 'golden-1', Status: 1 }),
        Meta: { 'consul-network-segment': '' },
        xDS: { SupportedProxies: {} },
      }),
    },
  },
  'http/005-agent-members-wan': {
    why: 'servers',
    answer: { json: [expect.objectContaining({ Name: 'golden-1.dc1' })] },
  },
  'http/025-register-snake-case': {
    why: 'bodies',
    answer: { status: 200, headers: {}, text: '' },
    instead: { path: '/v1/agent/service/deregister/snake-1', body: undefined },
  },
  'http/089-health-state-critical-maint': {
    why: 'firstRun',
    answer: {
      json: ['_node_maintenance', 'service:db-1', 'service:web-alias'].map((CheckID) =>
        expect.objectContaining({ CheckID, Status: 'critical' }),
      ),
    },
  },
  'http/092-register-bad-json': refused('bodies', 400, /^Request decode failed: /),
  'http/114-cached-miss': { why: 'servers', answer: { headers: { 'x-cache': 'HIT' } } },
  'http/116-gzip': {
    why: 'servers',
    answer: { headers: { 'content-type': 'application/json' }, json: '<address>' },
  },
  'http/118-catalog-register': external,
  'http/119-catalog-service-external': noExternal,
  'http/120-health-service-external': noExternal,
  'http/121-catalog-nodes-meta': noExternal,
  'http/122-catalog-register-bad': external,
  'http/123-catalog-deregister-service': external,
  'http/124-catalog-deregister-node': external,
  'http/125-event-fire': {
    ...refused('events', 501, /^An event goes to all members/),
    instead: { path: '/v1/event/fire/deploy', body: 'payload-1' },
  },
  'http/128-event-fire-bad-filter': refused('events', 501, /all members/),
  'http/133-coordinate-nodes': coordinates,
  'http/134-coordinate-node': coordinates,
  'http/138-agent-metrics': refused('process', 501, /format=prometheus/),
  'http/139-agent-metrics-prometheus': {
    why: 'process',
    answer: { text: expect.stringMatching(/^# HELP folkmoot_/) },
  },
  'http/140-agent-host': refused('process', 501, /machine/),
  'http/141-agent-monitor': refused('process', 501, /^This node is embedded/),
  'http/142-agent-join-bad': refused('bodies', 500, /127\.0\.0\.1:28999/),
  'http/145-kv-get-missing': noStore,
  'http/162-agent-reload': refused('process', 501, /^This node is embedded/),
  'ui/008-discovery-chain': refused('missing', 500, /^Connect must be enabled/),
  'ui/010-coordinate-nodes': coordinates,
  'ui/011-kv-root': noStore,
  'ui/012-intentions': refused('missing', 404, /^Folkmoot has no service mesh/),
};
