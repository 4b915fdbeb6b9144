/** The pacer limits how often work on a whole list may run. Time is virtual. */

import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { pacedItemsPerMs, Pacer, unpacedItemsMax } from '../../../../src/system/tasks/pacer.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.restoreAllMocks().useRealTimers());

const items = 2 * unpacedItemsMax;

function burst(pacer: Pacer, size: number, changes: number): number[] {
  const seen: number[] = [];
  for (let change = 1; change <= changes; change += 1) pacer.run(size, () => seen.push(change));
  return seen;
}

it('delays no pass of a burst in a short list', () => {
  expect(burst(new Pacer(), 20, 100)).toHaveLength(100);
});

it('runs the first pass over a long list at once, the last one later, and none between', () => {
  const seen = burst(new Pacer(), items, 100);
  expect(seen).toEqual([1]);
  vi.advanceTimersByTime(items / pacedItemsPerMs);
  expect(seen).toEqual([1, 100]);
});

it('delays a pass no longer after many forced passes than after one', () => {
  const pacer = new Pacer();
  for (let count = 0; count < 100; count += 1) {
    burst(pacer, items, 2);
    expect([pacer.flush(), pacer.flush()]).toEqual([true, false]);
  }
  const seen = burst(pacer, items, 1);
  vi.advanceTimersByTime(items / pacedItemsPerMs);
  expect(seen).toEqual([1]);
});

it('delays nothing because the clock has gone back', () => {
  vi.spyOn(performance, 'now').mockReturnValueOnce(60_000);
  expect(burst(new Pacer(), 1, 2)).toEqual([1, 2]);
});

it('waits with a timer that keeps no process alive', () => {
  const timers = vi.spyOn(globalThis, 'setTimeout');
  burst(new Pacer(), items, 3);
  expect(timers.mock.results.map(({ value }) => (value as NodeJS.Timeout).hasRef())).toEqual([
    false,
  ]);
});
