/** Turns the lines of a run into entries, which are shown or folded as a whole. */

import type { Line } from '../line.ts';
import { traitsOf } from '../line-kinds.ts';
import { idsOf, wordsOf } from './words.ts';
import type { Vocabulary, Words } from './words.ts';

/** A connection with more lines than this is a lasting one. */
const shortConnectionLines = 6;

export type Mark = 'retry' | 'repeated' | 'copied';

/** One line, or all lines of a short connection: a request without its reply would look unanswered. */
export interface Entry {
  readonly first: Line;
  readonly lines: readonly Line[];
  /** The number of faults before the entry. */
  readonly period: number;
  /** The words of the first line, without its answer. */
  readonly words: Words;
  /** All that the entry says, without times. */
  readonly content: string;
  /** The values in `content`. */
  readonly values: readonly string[];
  readonly ids: readonly string[];
  /** The number of the connection, if that is a lasting one. */
  readonly lasting: number | undefined;
  readonly isCutShort: boolean;
  /** How the entry has ended. Entries are alike only if this is the same. */
  pattern: string;
  isUnusual: boolean;
  /** The entries that say the same, such as a call and its retry. */
  twins: readonly Entry[];
  /** Why the entry is unusual, if its outcome is not. */
  mark?: Mark;
  /** The earlier entry in which the same server has said the same to the same receiver. */
  repeats?: Entry;
}

/** Faults and the changes of a member's status get no entry, because they are always shown. */
export function entriesOf(lines: readonly Line[], vocabulary: Vocabulary): readonly Entry[] {
  const connections = Map.groupBy(lines, ({ connection }) => connection);
  const entries: Entry[] = [];
  let period = 0;
  for (const line of lines) {
    if (traitsOf[line.kind].isHeading) period += 1;
    if (traitsOf[line.kind].isAlwaysShown) continue;
    const { connection } = line;
    const all = connections.get(connection) ?? [];
    if (connection === undefined || all.length > shortConnectionLines) {
      entries.push({ ...describe(line, [line], vocabulary), period, lasting: connection });
    } else if (line === all[0]) {
      entries.push({ ...describe(line, all, vocabulary), period, lasting: undefined });
    }
  }
  return entries;
}

function describe(
  first: Line,
  lines: readonly Line[],
  vocabulary: Vocabulary,
): Omit<Entry, 'lasting' | 'period'> {
  const outcomes = lines.map((line) => line.outcome?.());
  const content = lines.map(({ text }, at) => `${text}\n${outcomes[at]?.answer ?? ''}`).join('\n');
  const all = wordsOf(content, vocabulary);
  return {
    first,
    lines,
    words: wordsOf(first.text, vocabulary),
    content,
    values: all.values,
    ids: idsOf(all),
    isCutShort: outcomes.some((outcome) => outcome?.isCutShort === true),
    pattern: [all.shape, ...outcomes.map((outcome) => outcome?.pattern)].join('\n'),
    isUnusual: outcomes.some((outcome) => outcome?.isUnusual === true),
    twins: [],
  };
}
