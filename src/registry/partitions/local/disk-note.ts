/** The format of the note: what an instance must remember of its partitions over a restart, as one text in JSON. */

import { optionError } from '../../../options/option-error.ts';
import { isStrings } from '../../../utils/is-object.ts';
import { epochs } from '../agreement/agreement.ts';
import type { Row } from '../agreement/agreement.ts';
import { isCount, isListOf, isOptional, isText } from './json-checks.ts';
import type { Unchecked } from './json-checks.ts';
import { fromVersion1, isFormer } from './note-upgrade.ts';
import type { FormerNote } from './note-upgrade.ts';

const version = 2;

export interface Note {
  /** Only a note from `openNote` names its service. */
  readonly service?: string | undefined;
  readonly count: number;
  /** Whether the disk has had data, or has met one that has. */
  readonly isUsed: boolean;
  /** The disk's random id. Only a disk that keeps groups has one. */
  readonly disk?: string | undefined;
  readonly cluster?: string | undefined;
  readonly rows: ReadonlyMap<number, Row>;
  /** The nodes of other disks, for the status. Only those that a row names are written. */
  readonly nodes: ReadonlyMap<string, string>;
  readonly former?: FormerNote | undefined;
}

const texts = new WeakMap<Row, string>();

export function encodeNote(note: Note): string {
  const { service, count, isUsed, disk, cluster, former, nodes, rows } = note;
  const alike = Map.groupBy(rows.keys(), (partition) => textOf(rows.get(partition) as Row));
  // Most rows are as they were at the save before, and so is their text.
  const entries = Array.from(alike, ([row, partitions]) => `[${row},${partitions.join()}]`).join();
  const named = [...nodes].filter(([one]) => entries.includes(`"${one}@`));
  const head = { version, service, count, isUsed, disk, cluster, former, nodes: named };
  return `${JSON.stringify(head).slice(0, -1)},"rows":[${entries}]}`;
}

export function parseNote(option: string, text: unknown): Note {
  const written = parseJson(text);
  const found = written?.['version'];
  if (typeof found === 'number' && found > version) {
    const remedy = `A later release has written this note, in version ${found}. Run that release, or delete the note.`;
    throw optionError(option, text, remedy);
  }
  const first = found === 1 ? fromVersion1(written) : undefined;
  if (first !== undefined) return { ...first, rows: new Map(), nodes: new Map() };
  const note = found === 2 ? fromVersion2(written) : undefined;
  if (note !== undefined) return note;
  const remedy = 'Give the latest text that saveNote has got, or undefined if there is none.';
  throw optionError(option, text, remedy);
}

function textOf(row: Row): string {
  const { era, epoch, group, missed, copy, promised, voted } = row;
  return texts.getOrInsertComputed(row, () =>
    JSON.stringify({ era, epoch, group, missed, copy, promised, voted }),
  );
}

function parseJson(text: unknown): Unchecked {
  try {
    return JSON.parse(text as string) as Unchecked;
  } catch {
    return undefined;
  }
}

/** Each of `rows` is a row, followed by the partitions that have it. */
function fromVersion2(written: Unchecked): Note | undefined {
  const { count, isUsed, disk, cluster, left, former, nodes, rows: entries } = written ?? {};
  if (!isCount(count) || typeof isUsed !== 'boolean') return undefined;
  const isPartition = (one: unknown): one is number => isCount(one) && one < count;
  const isEntry = (one: unknown): one is readonly [Row, ...number[]] =>
    Array.isArray(one) && isRow(one[0] as Unchecked) && one.slice(1).every(isPartition);
  const isNode = (one: unknown): one is readonly [string, string] =>
    isStrings(one) && one.length === 2;
  if (!isOptional(disk, isId) || !isOptional(cluster, isId) || !isOptional(left, isId))
    return undefined;
  if (!isOptional(former, isFormer)) return undefined;
  if (!isListOf(nodes, isNode) || !isListOf(entries, isEntry)) return undefined;
  const listed = entries.flatMap(([row, ...all]) => all.map((one) => [one, row] as const));
  const rows = new Map(listed);
  // Rows mean nothing without the ids of their cluster and their disk.
  const hasIds = (cluster ?? left) === undefined ? rows.size === 0 : disk !== undefined;
  if (!hasIds || rows.size < listed.length) return undefined;
  const service = written?.['service'];
  if (!isOptional(service, isText)) return undefined;
  // The disk has left that cluster for `startEmpty: 'always'`. Its copies no longer count there, and it needs a new id.
  if (left !== undefined) return { service, count, isUsed, rows: new Map(), nodes: new Map() };
  return { service, count, isUsed, disk, cluster, former, rows, nodes: new Map(nodes) };
}

function isRow(row: Unchecked): boolean {
  const { era, epoch, group, missed, copy, promised, voted } = row ?? {};
  const isBallot = (one: unknown): boolean => {
    const { round, next, sent = [] } = (one as Unchecked) ?? {};
    return isCount(round) && isGroup(next) && isGroup(sent);
  };
  return (
    isCount(era) &&
    (isCount(epoch) || epoch === epochs.vacant) &&
    [group, missed].every(isGroup) &&
    (copy === 'none' || copy === 'whole' || copy === 'lost') &&
    (promised === undefined || isBallot(promised)) &&
    (voted === undefined || (promised !== undefined && isBallot(voted)))
  );
}

const isId = (one: unknown): one is string => isText(one) && /^[\da-z]{1,32}$/.test(one);
const isMember = (one: unknown): one is string => isText(one) && /^[\da-z]+@[\da-z]*$/.test(one);
const isGroup = (one: unknown): boolean => isListOf(one, isMember);
