/** Selects the lines about one thing: those that the option `only` asks for, or those of an id in the test's error. */

import type { Line } from '../line.ts';
import { traitsOf } from '../line-kinds.ts';
import { failureIdsTaken, twoScreens } from './fold.ts';
import { idsOf, wordsOf } from './words.ts';
import type { Vocabulary } from './words.ts';

/** A shorter number is as likely to be a count or a time as an id. */
const idDigitsMin = 6;

export function linesMatching(lines: readonly Line[], only: RegExp): readonly Line[] {
  return lines.filter((line) => traitsOf[line.kind].isAlwaysShown || matches(line, only));
}

/** Finds the first id in `failure` that the run has. An id with screens of lines names no single thing. */
export function subjectOf(
  failure: string,
  lines: readonly Line[],
  vocabulary: Vocabulary,
): { readonly id: string; readonly lines: readonly Line[] } | undefined {
  const ofServers = lines.filter(({ kind }) => !traitsOf[kind].isAlwaysShown);
  const ids = [...new Set(idsOf(wordsOf(failure, vocabulary)))];
  for (const id of ids.filter((one) => !vocabulary.names.has(one)).slice(0, failureIdsTaken)) {
    const pattern = patternOf(id);
    const own = ofServers.filter((line) => matches(line, pattern));
    if (own.length === 0 || own.length > twoScreens) continue;
    if (isShortNumber(id) && !hasSameLabel(id, failure, own)) continue;
    return { id, lines: linesMatching(lines, pattern) };
  }
  return undefined;
}

function matches({ text, outcome }: Line, pattern: RegExp): boolean {
  const { text: result = '', answer = '' } = outcome?.() ?? {};
  // Unlike `test`, `search` keeps no position in a global pattern.
  return [text, result, answer].some((part) => part !== '' && part.search(pattern) >= 0);
}

/** The pattern of `job-4` matches neither `job-42` nor `job-4-1`, and that of `4` neither `0.4` nor `4 ms`. */
function patternOf(id: string): RegExp {
  return new RegExp(
    String.raw`(?<!\w|\d[.-])${id.replaceAll('.', String.raw`\.`)}(?!\w|[.-]\d| ms\b)`,
  );
}

function isShortNumber(id: string): boolean {
  return !Number.isNaN(Number(id)) && id.length < idDigitsMin;
}

/** `record 17` names the record in `/records/17`, but `expected 17 to be 18` names nothing. */
function hasSameLabel(number: string, failure: string, lines: readonly Line[]): boolean {
  const { source } = patternOf(number);
  const [, label] = new RegExp(String.raw`\b([a-z]+)\W+${source}`, 'i').exec(failure) ?? [];
  if (label === undefined) return false;
  const labelled = new RegExp(String.raw`\b${label}s?\W+${source}`, 'i');
  return lines.some((line) => matches(line, labelled));
}
