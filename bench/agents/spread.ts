/** How news about one member spreads: when the first, half and all of those who are asked have said it. */

import { until } from '../harness/pause.ts';
import { percentile } from '../harness/statistics.ts';
import type { MemberWord, Watcher } from './watcher.ts';

export interface Spreading {
  readonly hearers: readonly Watcher[];
  readonly word: MemberWord;
  /** Whom it is about. */
  readonly name: string;
  readonly startedAtMs: number;
  readonly deadlineMs: number;
}

/** Who has not said it by the deadline counts as that late. */
export async function spread(spreading: Spreading): Promise<Record<SpreadFigure, number>> {
  const { hearers, word, name, startedAtMs, deadlineMs } = spreading;
  const seen = (): (number | undefined)[] => hearers.map((hearer) => hearer.seenAtMs(word, name));
  await until(() => seen().every((at) => at !== undefined), deadlineMs);
  const delaysMs = seen().map((at) => (at ?? startedAtMs + deadlineMs) - startedAtMs);
  return {
    first: Math.min(...delaysMs),
    half: percentile(delaysMs, 0.5),
    all: Math.max(...delaysMs),
  };
}

export type SpreadFigure = 'first' | 'half' | 'all';
