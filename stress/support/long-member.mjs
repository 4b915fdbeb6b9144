/** A process of the long run: a node that keeps busy as a user's would, and says what it holds. */

import { once } from 'node:events';
import { readdirSync, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { createNode } from '../../dist/index.js';
import { createRegistry } from '../../dist/registry/index.js';

const [name, snapshot, pace, join] = process.argv.slice(2);
const sampleEveryMs = 30_000;
const eventEveryMs = 5_000 / Number(pace);
const queryEveryMs = 20_000 / Number(pace);
const serviceEveryMs = 40_000 / Number(pace);
const tagsEveryMs = 60_000 / Number(pace);

const node = await createNode({
  name,
  bind: '127.0.0.1:0',
  logger: false,
  snapshot,
  // Full within minutes: what is bounded must not look like growth.
  journalEntriesMax: 200,
});
if (join !== undefined) await node.join([join]);
let events = 0;
node.member$.subscribe(() => (events += 1));
const delays = [];
node.event$.subscribe(({ payload }) => delays.push(Date.now() - Number(Buffer.from(payload))));
const registry = await createRegistry(node);
node.answer('who', () => 'here');

const thread = new BroadcastChannel('thread-heap');
thread.unref();

let turn = 0;
setInterval(() => quietly(node.emit('beat', `${Date.now()}`)), eventEveryMs);
setInterval(() => quietly(ask()), queryEveryMs);
setInterval(() => quietly(node.setTags({ turn: `${(turn += 1)}` })), tagsEveryMs);
void offerInTurns();
setInterval(() => void sample(), sampleEveryMs);
process.on('message', ({ leave }) => leave && void node.leave().then(() => process.exit(0)));
process.on('disconnect', () => process.exit(0));
process.send({ address: `${node.address.ip}:${node.address.port}` });

async function sample() {
  thread.postMessage('collect');
  const [{ data: threadHeap }] = await once(thread, 'message');
  globalThis.gc();
  const { rss, heapUsed } = process.memoryUsage();
  const stats = await node.stats();
  const sorted = delays.splice(0).sort((a, b) => a - b);
  process.send({
    sample: {
      eventDelayMs: sorted[sorted.length >> 1] ?? 0,
      snapshotBytes: statSync(snapshot).size,
      rssMb: rss / 1e6,
      heapMb: heapUsed / 1e6,
      threadHeapMb: threadHeap / 1e6,
      descriptors: readdirSync('/proc/self/fd').length,
      handles: process.getActiveResourcesInfo().length,
      members: stats.members,
      timers: stats.timers,
      exchanges: stats.exchanges,
      queued: stats.nodeQueue + stats.intentQueue + stats.eventQueue + stats.queryQueue,
      journal: node.journal.entries.length,
    },
  });
}

/** A loop instead of an interval, because two registrations must not overlap. */
async function offerInTurns() {
  for (;;) {
    const offered = await registry.register('web', { port: 8080, meta: { turn: `${turn}` } });
    await sleep(serviceEveryMs);
    await offered.deregister();
  }
}

async function ask() {
  for await (const { from } of node.query('who')) events += from === '' ? 0 : 1;
}

/** What fails now and then, such as a query cut short by the end of the run, is not what is measured. */
function quietly(promise) {
  promise?.catch?.(() => {});
}
