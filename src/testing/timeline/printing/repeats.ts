/** Marks the entries that say the same as another one: retries, and things that were done twice. */

import { ellipsis } from '../format-text.ts';
import type { Entry, Mark } from './entries.ts';
import { commonest } from './commonest.ts';

/** What is said more often than this is a habit, like a heartbeat. */
export const repeatsMax = 4;

export function markRepeats(entries: readonly Entry[]): void {
  markRetries(entries);
  // Without a value, two equal texts need not concern the same thing. Neither need two that were clipped.
  const named = entries.filter(
    ({ first, words }) =>
      words.values.length > 0 && !first.text.includes(ellipsis) && !isArrival(first),
  );
  markRepeatsOfOneServer(named);
  for (const alike of Map.groupBy(named, ({ words }) => words.shape).values())
    markExtraCopies(alike);
}

/** The line of a late arrival has the text of its message, but is no second message. */
function isArrival({ related }: Entry['first']): boolean {
  return related !== undefined;
}

/** A retry is the first success after a failure with the same text, also at another receiver. */
function markRetries(entries: readonly Entry[]): void {
  for (const same of Map.groupBy(
    entries,
    ({ first }) => `${first.server}\n${first.text}`,
  ).values()) {
    const lastByPeer = new Map<string | undefined, Entry>();
    const retries = new Map<Entry, Entry>();
    let previous: Entry | undefined;
    for (const entry of same) {
      const before = lastByPeer.get(entry.first.peer) ?? previous;
      if (before?.isUnusual === true && !entry.isUnusual && before.first.time < entry.first.time) {
        retries.set(before, entry);
      }
      lastByPeer.set(entry.first.peer, entry);
      previous = entry;
    }
    for (const [failed, retry] of retries) {
      failed.twins = [retry];
      mark(retry, 'retry', [failed]);
    }
  }
}

function markRepeatsOfOneServer(entries: readonly Entry[]): void {
  const repeatKeyOf = ({ first }: Entry): string => `${first.server}\n${first.peer}\n${first.text}`;
  for (const same of Map.groupBy(entries, repeatKeyOf).values()) {
    const [original, ...repeats] = same;
    if (original === undefined || repeats.length === 0 || same.length > repeatsMax) continue;
    for (const entry of same) mark(entry, 'repeated', same);
    for (const entry of repeats) entry.repeats = original;
  }
}

/** Finds a text that more servers have said or got than is usual for its kind, such as a job that two have run. */
function markExtraCopies(alike: readonly Entry[]): void {
  const groups = [...Map.groupBy(alike, ({ first }) => first.text).values()];
  const counts = groups.map(({ length }) => length).toSorted((a, b) => a - b);
  const usual = commonest(counts).item ?? 1;
  for (const same of groups) {
    if (same.length <= usual || same.length > usual * repeatsMax || usual > repeatsMax) continue;
    for (const entry of same) mark(entry, 'copied', same);
  }
}

function mark(entry: Entry, what: Mark, twins: readonly Entry[]): void {
  if (!entry.isUnusual) entry.mark = what;
  entry.isUnusual = true;
  entry.pattern += `\n${what}`;
  entry.twins = [...entry.twins, ...twins];
}
