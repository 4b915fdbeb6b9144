/** News sent one after the other, each from another member: when each is at half, and at all. */

import type { Cluster } from './cluster.ts';
import { pause, until } from '../harness/pause.ts';
import { percentile } from '../harness/statistics.ts';
import type { Watcher } from './watcher.ts';

export interface News {
  /** Sends piece `number`, counted from 0. */
  readonly send: (sender: Watcher, number: number) => Promise<unknown>;
  /** When members got it, by `performance.now()`, the first one first. */
  readonly cameAtMs: (number: number) => readonly number[];
}

export interface OneByOne {
  readonly count: number;
  /** What is not everywhere by then is lost, and counts as that late. */
  readonly deadlineMs: number;
  /** From one's arrival at all to the next. */
  readonly betweenMs?: number;
}

/** Milliseconds, of each piece in the order of sending. */
export interface Spreads {
  readonly half: readonly number[];
  readonly all: readonly number[];
  readonly lost: number;
}

export async function spreadOneByOne(
  { watchers }: Pick<Cluster, 'watchers'>,
  news: News,
  { count, deadlineMs, betweenMs = 100 }: OneByOne,
): Promise<Spreads> {
  const { length: size } = watchers;
  const half: number[] = [];
  const all: number[] = [];
  for (let number = 0; number < count; number++) {
    // A step that is prime to all sizes here: neighbours come far apart.
    const sender = watchers[(number * 7) % size];
    if (sender === undefined) break;
    const startedAtMs = performance.now();
    await news.send(sender, number);
    await until(() => news.cameAtMs(number).length >= size, deadlineMs);
    const came = news.cameAtMs(number).map((at) => at - startedAtMs);
    half.push(came[Math.ceil(size / 2) - 1] ?? deadlineMs);
    all.push(came[size - 1] ?? deadlineMs);
    await pause(betweenMs);
  }
  return { half, all, lost: all.filter((ms) => ms >= deadlineMs).length };
}

export function delaysOf({ half, all }: Spreads) {
  return {
    'at half, p50': percentile(half, 0.5),
    'at all, p50': percentile(all, 0.5),
    'at all, p99': percentile(all, 0.99),
  };
}
