/** What a write of examples/partitioned-log sends to the holders when it has to try again. */

import { setTimeout as pause } from 'node:timers/promises';
import { afterEach, describe, expect, it, vi } from 'vitest';

const file = new URL('../../../examples/partitioned-log/replication.mjs', import.meta.url);
const { write } = (await import(file.href)) as {
  write(this: void, partitions: object, record: object): Promise<void>;
};

/** Writes to the holders a and b, of which b refuses twice. Returns how often a was sent the record. */
async function appendsToA(onAppend: (a: { epoch: number }) => unknown): Promise<number> {
  const a = { node: 'a', address: '127.0.0.1', port: 1, epoch: 1 };
  const b = { node: 'b', address: '127.0.0.1', port: 2, epoch: 1 };
  let [toA, toB] = [0, 0];
  vi.stubGlobal('fetch', async (url: string) => {
    if (new URL(url).port === '2') {
      toB += 1;
      return new Response('answer', { status: toB <= 2 ? 503 : 200 });
    }
    toA += 1;
    await onAppend(a);
    return new Response('stored');
  });
  const partitions = { copies: 2, partitionOf: () => 0, holdersOfPartition: () => [a, b] };
  await write(partitions, { key: 'k', id: 'r', body: '' });
  expect(toB).toBe(3);
  return toA;
}

describe('a write to the partitioned log while the disk of one holder is full', () => {
  afterEach(() => void vi.unstubAllGlobals());

  it('is stored once by the other holder', async () => {
    expect(await appendsToA(() => undefined)).toBe(1);
  });

  it('is stored once by another holder that is slower than the first retry', async () => {
    expect(await appendsToA(() => pause(150))).toBe(1);
  });

  it('is sent again to a holder that has restarted', async () => {
    expect(await appendsToA((a) => (a.epoch = 2))).toBe(2);
  });
});
