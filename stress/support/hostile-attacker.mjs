/** The attacker of `stress/hostile.mjs`, in a process of its own: sends and connects on orders over IPC. */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect } from 'node:net';
import { setImmediate as turn, setTimeout as sleep } from 'node:timers/promises';
import { endless, ping } from './hostile-bytes.mjs';
import { mutant, randomOf, recordedPackets } from '../../test/support/faults/junk.mjs';
import { takeOrders } from '../../test/support/processes/take-orders.mjs';

const [portText] = process.argv.slice(2);
const at = { host: '127.0.0.1', port: Number(portText) };
const socket = createSocket('udp4');
socket.on('error', () => undefined);
const random = randomOf(20_261);
const recorded = recordedPackets();
/** Packets that are sent without a pause. They fit into a socket's receive buffer. */
const burst = 100;
/** Sent by a flood in one turn of the event loop. */
const floodBurst = 1_000;
const held = new Set();

const orders = {
  /** Sends each packet `times` times. */
  async packets({ packets, times }) {
    for (let sent = 0; sent < times; sent += 1) {
      await Promise.all(packets.map((bytes) => send(Buffer.from(bytes, 'base64'))));
      if (sent % burst === 0) await sleep(1);
    }
    return packets.length * times;
  },

  /** Sends `rate` junk packets and pings a second. Returns how many were sent, and how long that took. */
  async flood({ rate, seconds }) {
    const startedAt = performance.now();
    let sent = 0;
    const elapsed = () => (performance.now() - startedAt) / 1_000;
    // The packets are built in advance, because building takes longer than sending.
    const made = Array.from({ length: 4_096 }, (_, index) =>
      index % 2 === 0 ? Buffer.from(ping) : mutant(recorded, random, 1_400),
    );
    for (; elapsed() < seconds; await turn()) {
      const until = Math.min(elapsed() * rate, sent + floodBurst);
      for (; sent < until; sent += 1) {
        socket.send(made[sent % made.length], at.port, at.host, nothing);
      }
    }
    return { sent, seconds: elapsed() };
  },

  /** Sends complete requests, and resolves when all connections have closed. */
  async streams({ streams }) {
    await Promise.all(
      streams.map(async (bytes) => {
        const stream = open();
        stream.end(Buffer.from(bytes, 'base64'));
        await closed(stream);
      }),
    );
    return streams.length;
  },

  /** Connections that say nothing. Returns how many there are. */
  async halfOpen({ count }) {
    for (let opened = 0; opened < count; opened += burst) {
      const batch = Array.from({ length: Math.min(burst, count - opened) }, () => open());
      await Promise.all(batch.map((stream) => connected(stream)));
    }
    return held.size;
  },

  /** Sends an endless message one byte at a time on each connection, until the target closes them. */
  async drip({ count, everyMs }) {
    const startedAt = performance.now();
    const streams = Array.from({ length: count }, () => open());
    const timer = setInterval(() => {
      for (const stream of streams) if (!stream.destroyed) stream.write(Buffer.of(6));
    }, everyMs);
    for (const stream of streams) stream.write(endless);
    await Promise.all(streams.map((stream) => closed(stream)));
    clearInterval(timer);
    return { seconds: (performance.now() - startedAt) / 1_000 };
  },

  /** Sends an endless message as fast as possible on each connection, until the target closes them. */
  async endless({ count }) {
    const chunk = Buffer.alloc(65_536, 0xc0);
    let bytes = 0;
    const streams = Array.from({ length: count }, () => open());
    await Promise.all(
      streams.map(async (stream) => {
        const over = closed(stream);
        stream.write(endless);
        while (!stream.destroyed) {
          bytes += chunk.length;
          if (!stream.write(chunk))
            await Promise.race([once(stream, 'drain'), over]).catch(nothing);
        }
        await over;
      }),
    );
    return { bytes };
  },

  async letGo() {
    for (const stream of held) stream.destroy();
    return held.size;
  },
};

takeOrders(orders);

function send(bytes) {
  return new Promise((resolve) => {
    socket.send(bytes, at.port, at.host, resolve);
  });
}

function open() {
  const stream = connect(at);
  held.add(stream);
  // Connection resets are expected.
  stream.on('error', nothing);
  stream.on('close', () => held.delete(stream));
  stream.resume();
  return stream;
}

function connected(stream) {
  return new Promise((resolve) => {
    for (const event of ['connect', 'error', 'close']) stream.once(event, resolve);
  });
}

async function closed(stream) {
  if (!stream.destroyed) await new Promise((resolve) => void stream.once('close', resolve));
}

function nothing() {}
