/** Folds the lines that repeat, such as heartbeats. A line that is left out is counted on a line that is shown. */

import { lateMs, seconds } from '../line.ts';
import type { Line } from '../line.ts';
import { traitsOf } from '../line-kinds.ts';
import { entriesOf } from './entries.ts';
import type { Entry } from './entries.ts';
import { markRepeats, repeatsMax } from './repeats.ts';
import { streamsOf } from './streams.ts';
import type { Stream } from './streams.ts';
import { idsOf, wordsOf } from './words.ts';
import type { Vocabulary } from './words.ts';

export const twoScreens = 100;

/** A value that more entries have than this does not name one thing. */
const entriesOfOneId = 8;

/** The message of an assertion can list a whole history. */
export const failureIdsTaken = 10;

/**
 * - `routine` folds nothing that is unusual.
 * - `series` also folds the middle of an unbroken series of the same failure.
 * - `kinds` does so even if other outcomes lie between, as under packet loss.
 */
type Level = 'routine' | 'series' | 'kinds';

/** A line that is shown, and what it tells of other lines. */
export interface Row {
  readonly line: Line;
  readonly notes: readonly string[];
}

/** Folds as little as it must to fit a screen or two. What the text of `failure` names is never folded. */
export function fold(
  lines: readonly Line[],
  vocabulary: Vocabulary,
  failure: string,
): readonly Row[] {
  const folder = new Folder(lines, vocabulary, failure);
  const routine = folder.rows('routine');
  if (routine.length <= twoScreens) return routine;
  const series = folder.rows('series');
  if (series.length <= twoScreens) return series;
  const kinds = folder.rows('kinds');
  return kinds.length < series.length ? kinds : series;
}

class Folder {
  readonly #lines: readonly Line[];
  readonly #streams: readonly Stream[];
  readonly #entryOf = new Map<Line, Entry>();
  readonly #byId = new Map<string, Entry[]>();
  readonly #reactions: ReadonlyMap<Entry, Entry>;
  readonly #failureIds: readonly string[];

  constructor(lines: readonly Line[], vocabulary: Vocabulary, failure: string) {
    const entries = entriesOf(lines, vocabulary);
    markRepeats(entries);
    this.#lines = lines;
    this.#streams = streamsOf(entries);
    this.#reactions = reactionsIn(entries);
    this.#failureIds = [...new Set(idsOf(wordsOf(failure, vocabulary)))].slice(0, failureIdsTaken);
    for (const entry of entries) {
      for (const line of entry.lines) this.#entryOf.set(line, entry);
      for (const id of new Set(entry.ids)) {
        this.#byId.getOrInsert(id, []).push(entry);
      }
    }
  }

  rows(level: Level): readonly Row[] {
    const allSeries = this.#streams.flatMap((stream) => seriesOf(stream, level));
    const shown = this.#withContext(allSeries.flatMap((series) => keptOf(series, level)));
    const notes = new Map(allSeries.flatMap((series) => notesOf(series, shown)));
    return this.#lines.flatMap((line) => {
      const entry = this.#entryOf.get(line);
      if (entry !== undefined && !shown.has(entry)) return [];
      if (entry?.first !== line) return [{ line, notes: [] }];
      const sameAs = entry.repeats && describeRepeat(entry.repeats.first);
      return [{ line, notes: [sameAs, notes.get(entry)].filter((note) => note !== undefined) }];
    });
  }

  /** Adds the entries whose absence would tell a wrong story about those that are kept. */
  #withContext(kept: readonly Entry[]): ReadonlySet<Entry> {
    const shown = new Set([...kept, ...this.#failureIds.flatMap((id) => this.#about(id))]);
    for (const entry of kept) {
      const related = entry.lines.flatMap((line) => line.related ?? []);
      const context = [
        ...entry.twins,
        ...related.flatMap((line) => this.#entryOf.get(line) ?? []),
        ...entry.ids.flatMap((id) => this.#about(id)),
      ];
      for (const other of context) shown.add(other);
    }
    for (const reaction of [...shown].flatMap((entry) => this.#reactions.get(entry) ?? [])) {
      shown.add(reaction);
    }
    return shown;
  }

  #about(id: string): readonly Entry[] {
    const entries = this.#byId.get(id) ?? [];
    return entries.length <= entriesOfOneId ? entries : [];
  }
}

/** On lasting connections, finds the data that comes straight back. Without it, a message would look unanswered. */
function reactionsIn(entries: readonly Entry[]): ReadonlyMap<Entry, Entry> {
  const reactions = new Map<Entry, Entry>();
  const latest = new Map<number, Entry>();
  for (const entry of entries) {
    if (entry.lasting === undefined) continue;
    const before = latest.get(entry.lasting);
    latest.set(entry.lasting, entry);
    if (before === undefined || before.first.server === entry.first.server) continue;
    if (entry.first.time - before.first.time < lateMs) reactions.set(before, entry);
  }
  return reactions;
}

/** Splits a stream into series of entries that are alike. A fault starts afresh, so what happens around it shows. */
function seriesOf({ entries, breaks }: Stream, level: Level): readonly (readonly Entry[])[] {
  if (entries.length <= repeatsMax) return entries.map((entry) => [entry]);
  const allSeries: Entry[][] = [];
  for (const period of Map.groupBy(entries, (entry) => entry.period).values()) {
    const open = new Map<string, Entry[]>();
    let pattern = '';
    for (const entry of period) {
      const isSame = entry.pattern === pattern || entry.isCutShort;
      if (breaks.has(entry) || (!isSame && level !== 'kinds')) open.clear();
      if (!isSame) pattern = entry.pattern;
      const series = open.getOrInsert(pattern, []);
      if (series.length === 0) allSeries.push(series);
      series.push(entry);
    }
  }
  return allSeries;
}

function keptOf(series: readonly Entry[], level: Level): readonly Entry[] {
  const [first] = series;
  const last = series.at(-1);
  if (first === undefined || last === undefined) return [];
  if (first.isUnusual && (level === 'routine' || series.length <= 3)) return series;
  if (isConstant(series.filter(({ isCutShort }) => !isCutShort))) return [first];
  return series.length <= 3 && level === 'routine' ? series : [first, last];
}

function isConstant(entries: readonly Entry[]): boolean {
  return entries.every(({ content }) => content === entries[0]?.content);
}

/** Only what was sent is compared. The answer to a repeated message may differ. */
function describeRepeat({ kind, time }: Line): string {
  return `${traitsOf[kind].isSent ? 'the same was sent at' : 'same as at'} ${seconds(time)}`;
}

function describeOddity({ isUnusual, mark, repeats }: Entry): string {
  if (repeats !== undefined) return ', each a repeat too';
  if (mark === 'retry') return ', each a retry of a failed one';
  if (mark === 'repeated') return ', each repeated later';
  if (mark === 'copied') return ', each more often than usual';
  return isUnusual ? ', with the same outcome' : '';
}

function describeLikeness(head: Entry, row: readonly Entry[]): string {
  const what = isConstant(row) ? 'exactly like it' : 'like it';
  return head.lines.length > 1 ? `${row.length > 2 ? 'exchanges' : 'exchange'} ${what}` : what;
}

/** Counts each row of folded entries on the shown entry before it. */
function notesOf(series: readonly Entry[], shown: ReadonlySet<Entry>): readonly [Entry, string][] {
  const rows: Entry[][] = [];
  for (const entry of series) {
    if (shown.has(entry)) rows.push([entry]);
    else rows.at(-1)?.push(entry);
  }
  return rows.flatMap((row): [Entry, string][] => {
    const [head] = row;
    const last = row.at(-1);
    if (head === undefined || last === undefined || head === last) return [];
    const what = describeLikeness(head, row);
    const note = `and ${row.length - 1} more ${what}, until ${seconds(last.first.time)}${describeOddity(head)}`;
    return [[head, note]];
  });
}
