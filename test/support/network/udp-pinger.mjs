/** A thread that pings a node as memberlist does, so that a busy test does not delay its clock. */

import { createSocket } from 'node:dgram';
import { parentPort, workerData } from 'node:worker_threads';

const { name, port, everyMs } = workerData;
/** Round trips that are kept. */
const tripsMax = 100_000;
const lostAfterMs = 1_000;

let sequence = 0;
let sentAt;
let lost = 0;
let trips = [];
const socket = createSocket('udp4');
const field = (key) => Buffer.concat([Buffer.of(0xa0 | key.length), Buffer.from(key)]);

// One ping is under way at a time, so that whatever comes is its answer, compressed or not.
socket.on('message', () => {
  if (sentAt === undefined) return;
  const trip = performance.now() - sentAt;
  sentAt = undefined;
  keep(trip);
});

/** The pings that would have been sent meanwhile would have waited too. */
function keep(trip) {
  for (let rest = trip; rest > 0 && trips.length < tripsMax; rest -= everyMs) trips.push(rest);
}

const timer = setInterval(() => {
  const now = performance.now();
  if (sentAt !== undefined && now - sentAt < lostAfterMs) return;
  if (sentAt !== undefined) {
    lost += 1;
    keep(now - sentAt);
  }
  sequence = (sequence % 100) + 1;
  sentAt = now;
  const body = [field('Node'), field(name), field('SeqNo'), Buffer.of(sequence)];
  socket.send(Buffer.concat([Buffer.of(0, 0x82), ...body]), port, '127.0.0.1');
}, everyMs);

parentPort.on('message', (order) => {
  if (order === 'start over') {
    trips = [];
    lost = 0;
    return;
  }
  clearInterval(timer);
  const sorted = trips.toSorted((one, other) => one - other);
  const at = (share) => sorted[Math.floor(sorted.length * share)] ?? Infinity;
  parentPort.postMessage({ count: sorted.length, lost, p50: at(0.5), p99: at(0.99) });
  socket.close();
  parentPort.close();
});
