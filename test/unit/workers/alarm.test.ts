/**
 * Wherever this process is paused, the alarm notices the pause, and reads waiting input before it acts on a deadline.
 */
// @module-tag io

import { expect, it, vi } from 'vitest';

import { Alarm } from '../../../src/workers/alarm.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const pauseMs = 3_000;

interface Judged {
  readonly pausedMs: number;
  readonly reads: number;
}

/** An alarm that is due at once; `pauseAt`: the look at the clock before which the process stands still. */
async function judgedAfterPause(pauseAt: number): Promise<Judged> {
  const state = { now: 0, looks: 0, reads: 0 };
  const judged: Judged[] = [];
  const alarm = new Alarm({
    now: () => {
      state.looks += 1;
      if (state.looks === pauseAt) {
        state.now += pauseMs;
        // The answers that lay in the kernel meanwhile are there after the next reading of the sockets.
        setImmediate(() => (state.reads += 1));
      }
      return state.now;
    },
    reads: () => state.reads,
    timeoutAt: () => 0,
    judge: (pausedMs) => {
      judged.push({ pausedMs, reads: state.reads });
      return Infinity;
    },
  });
  alarm.set(0);
  const isTold = (): Judged | undefined => judged.find(({ pausedMs }) => pausedMs > 0);
  const first = await waitFor(isTold, { describe: 'the pause is told', everyMs: 1 });
  alarm.stop();
  return first;
}

it.each([
  ['before it goes off', 2],
  ['while it reads the sockets', 4],
  ['while it judges', 6],
])('a pause %s is noticed, and what came meanwhile is read first', async (_, pauseAt) => {
  expect(await judgedAfterPause(pauseAt)).toEqual({ pausedMs: pauseMs, reads: 1 });
});

it.each([
  { timeoutAt: 0, lateMs: 0, drains: true },
  { timeoutAt: 100, lateMs: 0, drains: true },
  { timeoutAt: Infinity, lateMs: pauseMs, drains: true },
  { timeoutAt: 1_000, lateMs: 0, drains: false },
])(
  'with a timeout at $timeoutAt ms and a timer that is $lateMs ms late, the sockets are read first: $drains',
  async ({ timeoutAt, lateMs, drains }) => {
    let now = 0;
    const reads = vi.fn<() => number>(() => 0);
    const judge = vi.fn<(pausedMs: number) => number>(() => Infinity);
    const alarm = new Alarm({ now: () => now, reads, timeoutAt: () => timeoutAt, judge });
    alarm.set(0);
    now = lateMs;
    await vi.waitFor(() => expect(judge).toHaveBeenCalledWith(lateMs));
    alarm.stop();
    expect(reads.mock.calls.length > 0).toBe(drains);
  },
);
