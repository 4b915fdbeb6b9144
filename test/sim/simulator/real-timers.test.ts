/** A timer function that a module has stored is the real one. Its timers follow virtual time all the same. */

import { AsyncLocalStorage } from 'node:async_hooks';
import timers, { scheduler } from 'node:timers/promises';
import { promisify } from 'node:util';
import { expect, it, vi } from 'vitest';

import { startCluster } from '../../../src/testing/index.ts';

const stored = {
  sleep: promisify(setTimeout),
  ticks: timers.setInterval,
  setTimeout,
  setInterval,
  setImmediate,
  clearTimeout,
  clearInterval,
};

const start = () => startCluster({ nodes: 1 }, () => undefined);

it.each<[string, number, () => unknown]>([
  ['promisify(setTimeout)', 30_000, () => stored.sleep(30_000)],
  ['setTimeout', 30_000, () => new Promise((done) => void stored.setTimeout(done, 30_000))],
  ['setInterval of node:timers/promises', 30_000, () => stored.ticks(30_000).next()],
  ['scheduler.wait', 30_000, () => scheduler.wait(30_000)],
  ['setImmediate', 0, () => new Promise((done) => void stored.setImmediate(done))],
])('a stored %s takes %d virtual ms', async (_, ms, wait) => {
  using cluster = await start();
  const began = cluster.now;
  await cluster.call('n1', wait);
  expect(cluster.now - began).toBe(ms);
});

it('a stored timer can be repeated, refreshed and cleared, and has its arguments and its context', async () => {
  using cluster = await start();
  const request = new AsyncLocalStorage<string>();
  const seen: string[] = [];
  await cluster.call('n1', () =>
    request.run('id', () => {
      const began = performance.now();
      const note = (name: string): void =>
        void seen.push(`${name} ${performance.now() - began} ${request.getStore()}`);
      const repeated = stored.setInterval(note, 400, 'repeated');
      const refreshed = stored.setTimeout(note, 600, 'refreshed');
      stored.clearTimeout(stored.setTimeout(note, 100, 'cleared'));
      const byNumber = Number(stored.setTimeout(note, 700, 'cleared by its number'));
      setTimeout(() => stored.clearTimeout(byNumber), 500);
      for (const ms of [500, 2_000]) setTimeout(() => refreshed.refresh(), ms);
      setTimeout(() => clearInterval(repeated), 900);
    }),
  );
  await cluster.run(5_000);
  expect(seen).toEqual([
    'repeated 400 id',
    'repeated 800 id',
    'refreshed 1100 id',
    'refreshed 2600 id',
  ]);
});

it('a stored timer does not fire in real time, nor after a crash', async () => {
  using cluster = await start();
  const ring = vi.fn<() => void>();
  const timer = await cluster.call('n1', () => stored.setTimeout(ring, 1));
  expect([timer.hasRef(), timer.unref().hasRef()]).toEqual([true, false]);
  // Real timers fire in their order.
  await stored.sleep(2);
  cluster.crash('n1');
  await cluster.run(1_000);
  expect(ring).not.toHaveBeenCalled();
});

it('the timers of the test runner stay real in a server', async () => {
  using cluster = await start();
  const { timedOut } = await cluster.call('n1', () => ({
    timedOut: vi.waitUntil(() => false, { timeout: 5 }).catch(() => true),
  }));
  expect(await timedOut).toBe(true);
});

it('a stored clearTimeout or clearInterval clears a virtual timer', async () => {
  using cluster = await start();
  const seen: string[] = [];
  await cluster.call('n1', () => {
    stored.clearTimeout(setTimeout(() => seen.push('timeout'), 10));
    const repeated = setInterval(() => {
      seen.push('interval');
      stored.clearInterval(repeated);
    }, 10);
  });
  await cluster.run(100);
  expect(seen).toEqual(['interval']);
});

it.each(['1000', undefined, Number.NaN])('run refuses the time %o', async (forMs) => {
  using cluster = await start();
  await expect(cluster.run(forMs as number)).rejects.toMatchObject({ code: 'ERR_OPTION' });
});
