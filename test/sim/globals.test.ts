/** The simulator replaces the globals only while a server's code can run. */

import { expect, it, vi } from 'vitest';
import { Deferred } from '../../src/model/deferred.ts';
import { startCluster } from '../../src/testing/index.ts';

it('the simulator gives the test its globals back after each wait, and lets it switch fake timers', async () => {
  const before = [setTimeout, Date, Math.random];
  const cluster = await startCluster({ nodes: 2 }, () => undefined);
  expect([setTimeout, Date, Math.random]).toEqual(before);
  vi.useFakeTimers();
  try {
    await cluster.call('n1', () => new Promise((resolve) => void setTimeout(resolve, 30_000)));
  } finally {
    vi.useRealTimers();
  }
  expect([setTimeout, Date, Math.random]).toEqual(before);
});

it('the simulator keeps a server in virtual time if the test wakes it between two waits', async () => {
  const [gate, woken, rung] = [new Deferred(), new Deferred(), new Deferred()];
  const cluster = await startCluster({ nodes: 1 }, () => {
    void gate.promise.then(() => {
      setTimeout(() => rung.resolve(), 30_000);
      return woken.resolve();
    });
  });
  gate.resolve();
  await woken.promise;
  const began = cluster.now;
  await cluster.until(rung.promise);
  expect(cluster.now - began).toBe(30_000);
});
