/** Loads the subpaths that need an optional peer, with these peers installed. */

import folkmoot from 'folkmoot/fastify';
import { registerResolver } from 'folkmoot/grpc';
import { exportMetrics, exportSpans } from 'folkmoot/opentelemetry';
import { createRegistry } from 'folkmoot/registry';
import { startCluster } from 'folkmoot/testing';
import { schedules } from 'folkmoot/testing/fast-check';
import { registryDispatcher } from 'folkmoot/undici';

const found = [
  folkmoot,
  registerResolver,
  registryDispatcher,
  schedules,
  exportMetrics,
  exportSpans,
];
if (!found.every((one) => typeof one === 'function')) throw new Error('they are not functions');

// The registry accepts a simulated node, which comes from another entry point.
const cluster = await startCluster({ nodes: 2 }, (node) => createRegistry(node));
await cluster.call('n1', (registry) => registry.register({ service: 'web', port: 80 }));
await cluster.until(() => cluster.apps.get('n2').resolve('web').length === 1);
console.log('whole');
