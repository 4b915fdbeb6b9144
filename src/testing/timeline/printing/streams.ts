/** Sorts entries into streams, such as the heartbeats of one server to another, and finds where a stream is irregular. */

import { lateMs } from '../line.ts';
import type { Entry } from './entries.ts';
import { commonest } from './commonest.ts';
import { isByte, numberOf } from './words.ts';

/** A value has a habit, such as counting up by 1, if this share of its steps follows it. */
const habitShare = 0.7;

/** A byte with no more values than this is taken for the type of a message. */
const typesMax = 4;

export interface Stream {
  readonly entries: readonly Entry[];
  /** The entries that come after a silence, or in which a value breaks its habit. */
  readonly breaks: ReadonlySet<Entry>;
}

export function streamsOf(entries: readonly Entry[]): readonly Stream[] {
  const streamKeyOf = ({ first, lasting, words, repeats }: Entry): string =>
    [first.kind, first.server, first.peer, lasting, words.shape, repeats === undefined].join('\n');
  return [...Map.groupBy(entries, streamKeyOf).values()].flatMap(splitByType).map((stream) => ({
    entries: stream,
    breaks: new Set([...afterSilence(stream), ...againstHabit(stream)]),
  }));
}

/** Binary messages of one length have the same shape, whatever their type. */
function splitByType(entries: readonly Entry[]): readonly (readonly Entry[])[] {
  const values = entries[0]?.words.values ?? [];
  const places = [...values.keys()].filter((at) => {
    if (!isByte(values[at] ?? '')) return false;
    const { size } = new Set(entries.map(({ words }) => words.values[at]));
    return size <= typesMax && size * 2 < entries.length;
  });
  const typeOf = ({ words }: Entry): string => places.map((at) => words.values[at]).join();
  return [...Map.groupBy(entries, typeOf).values()];
}

/** A silence is much longer than the stream's other long pauses. */
function afterSilence(entries: readonly Entry[]): readonly Entry[] {
  const pauses = stepsOf(entries).map(({ before, entry }) => ({
    entry,
    ms: entry.first.time - before.first.time,
  }));
  const longest = pauses.map(({ ms }) => ms).toSorted((a, b) => b - a);
  const usualMs = longest[Math.max(2, Math.floor(longest.length / 10))] ?? Infinity;
  const silences = pauses.filter(({ ms }) => ms >= lateMs && ms > usualMs * 1.75);
  return silences.map(({ entry }) => entry);
}

/** Finds a counter that skips, stands still or goes back, and a constant that changes. */
function againstHabit(entries: readonly Entry[]): readonly Entry[] {
  const byCount = Map.groupBy(entries, ({ values }) => values.length);
  return [...byCount].flatMap(([count, comparable]) => {
    const steps = stepsOf(comparable);
    const places = Array.from({ length: count }, (_, at) => at);
    return places.flatMap((at) => {
      const changes = steps.map(({ before, entry }) => change(before.values[at], entry.values[at]));
      const isOdd = oddOnes(changes) ?? oddOnes(changes.map(Math.sign)) ?? [];
      return steps.filter((_, index) => isOdd[index]).map(({ entry }) => entry);
    });
  });
}

/** Returns `NaN` for two values that differ, but not in their number. */
function change(before = '', now = ''): number {
  if (before === now) return 0;
  return numberOf(now) - numberOf(before) || Number.NaN;
}

/** Tells of each change whether it breaks the habit. Returns `undefined` if there is no habit. */
function oddOnes(changes: readonly number[]): readonly boolean[] | undefined {
  const { item, share } = commonest(changes);
  if (share < habitShare) return undefined;
  // The digits in a random id mean nothing. Only its repetition does.
  return changes.map((each) => (Number.isNaN(item) ? each === 0 : !Object.is(each, item)));
}

function stepsOf(entries: readonly Entry[]): readonly { before: Entry; entry: Entry }[] {
  return entries.flatMap((entry, at) => {
    const before = entries[at - 1];
    return before === undefined ? [] : [{ before, entry }];
  });
}
