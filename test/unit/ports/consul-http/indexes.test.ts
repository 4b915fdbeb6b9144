/** A blocking query misses no change of its data, is woken by no other change, and always ends. */

import { getEventListeners } from 'node:events';

import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { ConsulCluster } from '../../../../src/ports/consul-http/cluster.ts';
import { consulHttpLimits } from '../../../../src/ports/consul-http/consul-http-limits.ts';
import { waitOf } from '../../../../src/ports/consul-http/consul-request.ts';
import { Indexes } from '../../../../src/ports/consul-http/indexes.ts';

const never = new AbortController().signal;
const start = Date.UTC(2026, 0);
const minute = 60_000;

beforeEach(() => vi.useFakeTimers({ now: start }));
afterEach(() => vi.useRealTimers());

const indexesOf = (name = 'n1') => new Indexes(name, () => Date.now());

describe('an index', () => {
  it('rises to the same value for keys that change together', () => {
    const indexes = indexesOf();
    const before = indexes.of('service/web');
    indexes.touch(['service/web', 'checks']);
    expect(indexes.of('service/web')).toBe(indexes.of('checks'));
    expect(indexes.of('service/web')).toBeGreaterThan(before);
    expect(indexes.of('service/db')).toBe(before);
  });

  it('of a reaped member does not go back, and the reap changes no other index', () => {
    const indexes = indexesOf();
    indexes.addMember('Quiet');
    indexes.touch(['node/Pod', 'checks/Pod', 'offers/Pod']);
    const keys = ['node/Pod', 'checks/pod', 'offers/pod', 'offers/quiet', 'health/web', 'checks'];
    const before = keys.map((key) => indexes.of(key));
    indexes.removeMember('Pod');
    expect(keys.map((key) => indexes.of(key))).toEqual(before);
  });

  it('never goes back, whatever the clock does, and is higher after a restart', async () => {
    const step = fc.record({
      key: fc.constantFrom('a', 'b', 'c'),
      ms: fc.integer({ min: -9_999 }),
    });
    await fc.assert(
      fc.property(fc.array(step), (steps) => {
        let now = start;
        let highest = start;
        const indexes = new Indexes('n1', () => now);
        for (const { key, ms } of steps) {
          const before = indexes.of(key);
          now = Math.max(start, now + ms);
          highest = Math.max(highest, now);
          indexes.touch([key]);
          expect(indexes.of(key)).toBeGreaterThan(before);
        }
        const last = Math.max(...['a', 'b', 'c'].map((key) => indexes.of(key)));
        expect(Number.isSafeInteger(last)).toBe(true);
        const restarted = new Indexes('n1', () => highest + steps.length + 1);
        expect(restarted.of('a')).toBeGreaterThan(last);
      }),
    );
  });

  it('does not go back for a key that was forgotten long ago', () => {
    const indexes = indexesOf();
    indexes.touch(['event/first']);
    const before = indexes.of('event/first');
    for (let number = 0; number < 150_000; number += 1) indexes.touch([`event/${number}`]);
    expect(indexes.of('event/first')).toBeGreaterThan(before);
  });

  it('stays the same for an old key that has changed lately, when others are forgotten', () => {
    const indexes = indexesOf();
    indexes.touch(['nodes']);
    for (let number = 0; number < 99_000; number += 1) indexes.touch([`event/${number}`]);
    indexes.touch(['nodes']);
    const before = indexes.of('nodes');
    for (let number = 0; number < 2_000; number += 1) indexes.touch([`later/${number}`]);
    expect(indexes.of('nodes')).toBe(before);
    expect(indexes.of('event/0')).toBeLessThan(before);
  });
});

describe('a blocking query', () => {
  it('is answered at once with an older index, or with one of another agent', async () => {
    const indexes = indexesOf();
    const other = indexesOf('n2');
    const before = indexes.of('nodes');
    indexes.touch(['nodes']);
    for (const after of [1, before, other.of('nodes'), Number.MAX_SAFE_INTEGER]) {
      await indexes.passes('nodes', { after, waitMs: minute }, never);
    }
    expect(indexes.waiting).toBe(0);
  });

  it('is woken only by a change of what it asked for', async () => {
    const indexes = indexesOf();
    const woken: string[] = [];
    const wait = async (key: string): Promise<void> => {
      await indexes.passes(key, { after: indexes.of(key), waitMs: minute }, never);
      woken.push(key);
    };
    const web = [wait('service/web'), wait('service/web')];
    void wait('service/db');
    expect(indexes.waiting).toBe(3);
    indexes.touch(['service/web']);
    await Promise.all(web);
    expect(woken).toEqual(['service/web', 'service/web']);
    expect(indexes.waiting).toBe(1);
  });

  it('is released when its client disconnects, or at its timeout', async () => {
    const indexes = indexesOf();
    const after = indexes.of('nodes');
    const gone = new AbortController();
    const leaving = indexes.passes('nodes', { after, waitMs: minute }, gone.signal);
    const staying = indexes.passes('nodes', { after, waitMs: minute }, never);
    gone.abort();
    await leaving;
    expect(indexes.waiting).toBe(1);
    await vi.advanceTimersByTimeAsync(minute - 1);
    expect(indexes.waiting).toBe(1);
    await vi.advanceTimersByTimeAsync(1);
    await staying;
    expect(indexes.waiting).toBe(0);
    expect(indexes.of('nodes')).toBe(after);
  });

  it('is refused beyond the maximum', async () => {
    const crowded = { indexes: { waiting: consulHttpLimits.waitersMax } } as ConsulCluster;
    const waiting = ConsulCluster.prototype.passes.call(
      crowded,
      'nodes',
      { after: 1, waitMs: 1 },
      never,
    );
    await expect(waiting).rejects.toMatchObject({ status: 429 });
  });

  it('leaves nothing behind: no timer, and no listener', async () => {
    const indexes = indexesOf();
    const signals = Array.from({ length: 10_000 }, () => new AbortController().signal);
    const waits = signals.map((signal) =>
      indexes.passes('nodes', { after: indexes.of('nodes'), waitMs: minute }, signal),
    );
    expect(indexes.waiting).toBe(10_000);
    indexes.touch(['nodes']);
    await Promise.all(waits);
    expect(indexes.waiting).toBe(0);
    expect(vi.getTimerCount()).toBe(0);
    expect(signals.flatMap((signal) => getEventListeners(signal, 'abort'))).toEqual([]);
  });
});

describe('an index that Lua has rounded to 14 digits', () => {
  const fromLua = (index: number, escape: (text: string) => string = encodeURIComponent) =>
    waitOf(new URLSearchParams(`index=${escape(index.toExponential(13).replace(/\.?0+e/, 'e'))}`))!;

  it.each([2026, 2060])('waits for the next change, and no longer, in the year %i', (year) => {
    vi.setSystemTime(Date.UTC(year, 0));
    for (let agent = 0; agent < 200; agent += 1) {
      const indexes = indexesOf(`n${agent}`);
      const wait = fromLua(indexes.of('services'));
      expect(fromLua(indexes.of('services'), String)).toEqual(wait);
      void indexes.passes('services', wait, never);
      expect(indexes.waiting).toBe(1);
      indexes.touch(['services']);
      void indexes.passes('services', wait, never);
      expect(indexes.waiting).toBe(0);
    }
  });

  it('does not wait if another agent has issued it for a later change', () => {
    const indexes = indexesOf();
    vi.advanceTimersByTime(2);
    const others = Array.from({ length: 2_000 }, (_, at) => indexesOf(`o${at}`).of('services'));
    vi.advanceTimersByTime(2);
    indexes.touch(['nodes']);
    for (const index of others) void indexes.passes('services', fromLua(index), never);
    expect(indexes.waiting).toBe(0);
  });
});
