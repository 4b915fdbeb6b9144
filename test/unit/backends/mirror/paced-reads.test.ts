import { interval, Subject } from 'rxjs';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { pacedReads } from '../../../../src/backends/mirror/paced-reads.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Reads while something changes every 10 ms. Returns when the reads began. */
async function readsAt(costsMs: readonly number[]): Promise<readonly number[]> {
  const times: number[] = [];
  const read = (): Promise<void> => {
    const costMs = costsMs[times.push(performance.now()) - 1];
    return new Promise((resolve) => setTimeout(resolve, costMs));
  };
  const subscription = pacedReads(interval(10), read).subscribe();
  while (times.length < costsMs.length) await vi.advanceTimersToNextTimerAsync();
  subscription.unsubscribe();
  return times;
}

it.each([
  { what: 'take a tenth of the time', costsMs: [60, 60, 60, 60], lastGapMs: 600 },
  { what: 'are not put off by one stall', costsMs: [20, 3_000, 20], lastGapMs: 3_180 },
  { what: 'pause for at most 5 s', costsMs: [2_000, 2_000, 2_000], lastGapMs: 7_000 },
  { what: 'speed up when they get cheaper', costsMs: [400, 400, 10, 10], lastGapMs: 100 },
])('the reads of a mirror $what', async ({ costsMs, lastGapMs }) => {
  const [before = 0, last = 0] = (await readsAt(costsMs)).slice(-2);
  expect(last - before).toBe(lastGapMs);
});

it('a change during a read is read once more, and no timer outlives the subscription', async () => {
  const change$ = new Subject<void>();
  const seen: number[] = [];
  let state = 0;
  const read = async (): Promise<number> => state;
  const subscription = pacedReads(change$, read).subscribe((value) => seen.push(value));
  for (state = 1; state < 4; state += 1) change$.next();
  await vi.advanceTimersByTimeAsync(60_000);
  expect(seen).toEqual([1, 4]);
  change$.next();
  await Promise.resolve().then(() => undefined);
  subscription.unsubscribe();
  expect([seen, vi.getTimerCount()]).toEqual([[1, 4, 4], 0]);
});
