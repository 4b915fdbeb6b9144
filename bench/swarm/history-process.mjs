/** A node with a second history of services, whose time and memory it measures. */

import { randomUUID } from 'node:crypto';

import { createNode } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { Subject } from 'rxjs';
import { journalEntriesMaxDefault as eventsMax } from '../../src/journal/journal.ts';
import { ServiceHistory } from '../../src/registry/history/service-history.ts';
import { takeOrders } from '../../test/support/processes/take-orders.mjs';

const node = await createNode({ name: 'real', bind: '127.0.0.1:0', logger: false });
const registry = await createRegistry(node);
const changed$ = new Subject();
const history = new ServiceHistory({
  changed$,
  eventsMax,
  now: Date.now,
  isNew: () => true,
});
let recordingMs = 0;
let sample;

function heapMb() {
  globalThis.gc();
  return process.memoryUsage().heapUsed / 2 ** 20;
}

takeOrders({
  gossipPort: () => node.address.port,
  async record(service, min) {
    [sample] = await registry.waitFor(service, { min });
    registry.changed$.subscribe((changes) => {
      // The CPU time of a thread is too coarse for one change. The elapsed time is an upper bound.
      const start = performance.now();
      changed$.next(changes);
      recordingMs += performance.now() - start;
    });
  },
  recordingMs: () => recordingMs,
  fullMb() {
    const before = heapMb();
    const critical = { status: 'critical', checks: [{ name: 'http', status: 'critical' }] };
    for (let count = 0; count < eventsMax; count += 1) {
      const instance = { ...sample, node: Buffer.from(`pod-${randomUUID()}`).toString() };
      const change = { before: instance, now: { ...instance, ...critical } };
      changed$.next(new Map([[sample.service, [change]]]));
    }
    if (history.beginsAt === undefined) throw new Error('the history is not full');
    return heapMb() - before;
  },
});
