/** Turns a timeline into text. */

import { escaped } from '../../../options/option-error.ts';
import { seconds } from '../line.ts';
import type { Line } from '../line.ts';
import { traitsOf } from '../line-kinds.ts';
import type { Run } from '../run.ts';
import { spaced } from '../format-text.ts';
import type { Timeline } from '../timeline.ts';
import { fold } from './fold.ts';
import type { Row } from './fold.ts';
import { describeNotation, describeOmissions, describeTotals } from './footer.ts';
import { linesMatching, subjectOf } from './selection.ts';
import { vocabularyOf } from './vocabulary.ts';

/** The servers that learn the same within this time share a row. */
const togetherMs = 1_000;

const timeColumn = 8;

export interface Selection {
  readonly only: RegExp | undefined;
  /** The message of the error that the test has thrown, or an empty text. */
  readonly failure: string;
}

export function formatTimeline({ onlyRun: run, totals }: Timeline, selection: Selection): string {
  if (run === undefined) return `${totals.runs} runs. ${describeTotals(totals)}`;
  const { only, failure } = selection;
  const lines = worthShowing(run.lines);
  const contents = lines.flatMap(({ text, outcome }) => [text, outcome?.().answer ?? '']);
  const vocabulary = vocabularyOf(contents, run.names);
  const rows =
    only === undefined ? fold(lines, vocabulary, failure) : unfolded(linesMatching(lines, only));
  const why = only === undefined ? 'folded' : 'unmatched';
  const texts = [
    ...formatRows(rows, run),
    ...describeEnd(run),
    ...describeNotation(rows),
    ...describeOmissions(run, { count: lines.length - rows.length, why }),
    describeTotals(totals),
  ];
  const subject = only === undefined ? subjectOf(failure, lines, vocabulary) : undefined;
  if (subject !== undefined) {
    const title = `The test's error names ${subject.id}. These are its lines:`;
    texts.push('', title, ...formatRows(unfolded(subject.lines), run));
  }
  // The texts are escaped already, but the names of the servers are not.
  return texts.map(escaped).join('\n');
}

/** An attempt to connect needs no line if the request that waits for it has one. */
function worthShowing(lines: readonly Line[]): readonly Line[] {
  const placeOf = ({ time, server, peer }: Line): string => `${time} ${server} ${peer}`;
  const places = new Set(lines.map((line) => `${line.kind} ${placeOf(line)}`));
  return lines.filter((line) => {
    const { replacedBy } = traitsOf[line.kind];
    const isReplaced = replacedBy !== undefined && places.has(`${replacedBy} ${placeOf(line)}`);
    return line.isHidden !== true && !isReplaced;
  });
}

function unfolded(lines: readonly Line[]): readonly Row[] {
  return lines.map((line) => ({ line, notes: [] }));
}

function formatRows(rows: readonly Row[], { names }: Run): readonly string[] {
  const width = names.reduce((widest, name) => Math.max(widest, name.length), 0);
  return joinLearners(rows).map((row) => formatRow(row, width));
}

/** Joins the rows in which one server after another learns the same. */
function joinLearners(rows: readonly Row[]): readonly Row[] {
  const joined: { readonly line: Line; readonly notes: string[] }[] = [];
  let open = new Map<string, (typeof joined)[number]>();
  for (const { line, notes } of rows) {
    const isLearned = traitsOf[line.kind].isShared && notes.length === 0;
    if (!isLearned) open = new Map();
    const earlier = open.get(line.text);
    const isTogether = earlier !== undefined && line.time - earlier.line.time < togetherMs;
    if (isTogether && earlier.line.server !== line.server) {
      earlier.notes.push(`also ${line.server} at ${seconds(line.time)}`);
      continue;
    }
    const row = { line, notes: [...notes] };
    joined.push(row);
    if (isLearned) open.set(line.text, row);
  }
  return joined;
}

function formatRow({ line, notes }: Row, width: number): string {
  const { isHeading, marker = line.peer } = traitsOf[line.kind];
  if (isHeading) return formatMark(line.time, line.text);
  const { time, server, connection, text } = line;
  const number = connection === undefined ? '' : `#${connection}`;
  const outcome = line.outcome?.().text ?? '';
  const columns = [formatTime(time), server.padEnd(width), spaced(marker, number, text)];
  if (outcome !== '') columns.push(`=> ${outcome}`);
  if (notes.length > 0) columns.push(`[${notes.join('; ')}]`);
  return columns.join('  ');
}

function describeEnd({ lines, linesDropped, now }: Run): readonly string[] {
  const end = formatMark(now, 'the run ends');
  if (linesDropped === 0) return [end];
  const full = `the timeline is full, and ${linesDropped} later lines were not kept`;
  return [formatMark(lines.at(-1)?.time ?? 0, full), end];
}

function formatMark(time: number, text: string): string {
  return `${formatTime(time)}  == ${text}`;
}

function formatTime(time: number): string {
  return seconds(time).padStart(timeColumn);
}
