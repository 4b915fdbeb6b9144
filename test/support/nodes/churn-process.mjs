/**
 * A node that hears of pods which come and go, each with a new name and address. It reaps them at once instead of after
 * a day. The program prints the heap in MB at the end of each of the given days.
 *
 * Usage: node --expose-gc churn-process.mjs '{ "podsPerDay": 2000, "days": [0, 30] }'
 */

import { once } from 'node:events';
import { connect } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { coalesceMembers, createNode } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { serveDns } from 'folkmoot/dns';
import { createRegistry } from 'folkmoot/registry';
import { serveRpc } from 'folkmoot/rpc';
import { Packr } from 'msgpackr';
import { filter, firstValueFrom, mergeMap, skip } from 'rxjs';

const { podsPerDay, days, journalEntriesMax } = JSON.parse(process.argv[2]);
const packr = new Packr({ useRecords: false });
const pushPull = 6;
const states = { alive: 0, left: 3 };

const node = await createNode({
  bind: '127.0.0.1:0',
  // With a worker thread, the engine's memory would be in another heap.
  runtime: 'inline',
  logger: false,
  profile: { probeIntervalMs: 50, probeTimeoutMs: 20, gossipToTheDeadMs: 1 },
  // No peer takes the gossip, so a long queue would fill up.
  limits: { reconnectTimeoutMs: 1, reapIntervalMs: 100, broadcastQueueMax: 128 },
  ...(journalEntriesMax && { journalEntriesMax }),
});
await createRegistry(node);
// An agent coalesces the events for its handlers.
const coalesced$ = node.member$.pipe(coalesceMembers({ periodMs: 20, quiescentMs: 10 }));
coalesced$.subscribe();
for (const serve of [serveRpc, serveDns, serveConsulHttp])
  await serve(node, { listen: '127.0.0.1:0' });

async function announce(pods, state) {
  const header = packr.pack({ Nodes: pods.length, UserStateLen: 0, Join: false });
  const entries = pods.map((pod) =>
    packr.pack({
      Name: `web-5d8f7c9b6d-${pod}`,
      Addr: Buffer.of(127, 1 + (pod >> 16), (pod >> 8) & 255, pod & 255),
      Port: 1,
      Meta: null,
      Incarnation: 1,
      State: state,
      Vsn: Buffer.of(1, 5, 2, 2, 5, 4),
    }),
  );
  const socket = connect(node.address.port, '127.0.0.1');
  await once(
    socket.end(Buffer.concat([Buffer.of(pushPull), header, ...entries])).resume(),
    'close',
  );
}

async function liveThrough(day) {
  const pods = Array.from({ length: podsPerDay }, (_, at) => day * podsPerDay + at);
  const joins$ = node.member$.pipe(
    filter(({ kind }) => kind === 'member-join'),
    mergeMap(({ members }) => members),
  );
  const allJoined = firstValueFrom(joins$.pipe(skip(podsPerDay - 1)));
  await announce(pods, states.alive);
  await allJoined;
  await announce(pods, states.left);
  await firstValueFrom(node.members$.pipe(filter(({ length }) => length === 1)));
}

async function heapMb() {
  // The reaps of the last day pass through the coalescer before this change of tags does.
  const passed = firstValueFrom(coalesced$.pipe(filter(({ kind }) => kind === 'member-update')));
  await node.setTags({ day: String(day) });
  await passed;
  await nextTurn();
  globalThis.gc();
  return process.memoryUsage().heapUsed / 1e6;
}

let day = 0;
const heaps = [];
for (const lastDay of days) {
  for (; day < lastDay; day += 1) await liveThrough(day);
  heaps.push(await heapMb());
}
console.log(JSON.stringify(heaps));
await node.shutdown();
