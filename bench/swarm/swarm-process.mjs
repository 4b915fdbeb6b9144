/** A program with a node and its registry, which reports by IPC what a swarm around it costs its main thread. */

import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as pause } from 'node:timers/promises';
import { createNode, formatAddress } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { takeOrders } from '../../test/support/processes/take-orders.mjs';

const node = await createNode({ name: 'real', bind: '127.0.0.1:0', logger: false });
const registry = await createRegistry(node, { limits: { catalogueBytesMax: 2 ** 28 } });
const events = {};
node.member$.subscribe(({ kind }) => (events[kind] = (events[kind] ?? 0) + 1));
// Clients watch the services that they call.
registry.watch('web').subscribe();
registry.freeze$.subscribe(({ isFrozen }) => {
  if (isFrozen) events.freeze = 1;
  else events.thaw = events.freeze;
});
let delays;

const requests = {
  address: () => formatAddress(node.address),
  counts: () => ({
    ...events,
    instances: [...registry.services.values()].reduce((sum, one) => sum + one.instances, 0),
  }),
  monitor: async () => {
    delays = monitorEventLoopDelay({ resolution: 2 });
    delays.enable();
    await pause(5);
  },
  blockedMs: async () => {
    await pause(5);
    delays.disable();
    return delays.max / 1e6;
  },
  pickUs: () => microseconds(() => registry.pick('service-0')),
  resolveUs: () => microseconds(() => registry.resolve('service-0')),
};

takeOrders(requests);

function microseconds(call) {
  const calls = 20_000;
  for (let warmUp = 0; warmUp < calls; warmUp += 1) call();
  const startedAt = performance.now();
  for (let count = 0; count < calls; count += 1) call();
  return ((performance.now() - startedAt) * 1_000) / calls;
}
