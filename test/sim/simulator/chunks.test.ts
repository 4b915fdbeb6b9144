/** TCP keeps no boundaries between writes, so the seed decides where a `data` event ends. */

import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';

import { startCluster } from '../../../src/testing/index.ts';

const seeds = [1, 2, 3, 4, 5, 6, 7, 8];

/** Returns the chunks in which n2 gets the writes of n1, and the time of the connection's end. */
async function read(seed: number, writes: readonly Buffer[], gapMs = 0) {
  const chunks: Buffer[] = [];
  using cluster = await startCluster({ nodes: 2, seed }, () => {
    createServer((socket) => socket.on('data', (chunk: Buffer) => chunks.push(chunk))).listen(7);
  });
  await cluster.call('n1', async () => {
    const socket = connect(7, 'n2');
    await once(socket, 'connect');
    for (const write of writes) {
      socket.write(write);
      if (gapMs > 0) await sleep(gapMs);
    }
    await once(socket.end(), 'close');
  });
  expect(Buffer.concat(chunks).equals(Buffer.concat(writes))).toBe(true);
  return { sizes: chunks.map(({ length }) => length), endedAt: cluster.now };
}

const bytes = (count: number): Buffer =>
  Buffer.from(Array.from({ length: count }, (_, index) => index % 251));

async function shapesOf(writes: readonly Buffer[], gapMs?: number): Promise<string[]> {
  const shapes = new Set<string>();
  for (const seed of seeds) shapes.add((await read(seed, writes, gapMs)).sizes.join(' '));
  return [...shapes].toSorted();
}

it('writes that arrive together are joined under some seeds', async () => {
  expect(await shapesOf([bytes(5), bytes(7)])).toEqual(['12', '5 7']);
});

it('a write of more than one packet is split under some seeds', async () => {
  expect(await shapesOf([bytes(2_000)])).toEqual(['1448 552', '2000']);
});

it('a small write that arrives alone stays whole', async () => {
  expect(await shapesOf([bytes(1_448), bytes(7)], 50)).toEqual(['1448 7']);
});

it('no chunk is larger than the buffer of Node.js, and a seed repeats its chunks', async () => {
  const writes = [bytes(300_000), bytes(3), bytes(70_000)];
  const { sizes } = await read(1, writes);
  expect(Math.max(...sizes)).toBe(65_536);
  expect((await read(1, writes)).sizes).toEqual(sizes);
});

it('the size of a write changes no latency', async () => {
  const [small, large] = [await read(1, [bytes(1)], 50), await read(1, [bytes(20_000)], 50)];
  expect(large.endedAt).toBe(small.endedAt);
});
