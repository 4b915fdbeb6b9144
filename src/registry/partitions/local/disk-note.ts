/** The format of the note: what an instance must remember of its partitions over a restart, as one text in JSON. */

import { optionError } from '../../../options/option-error.ts';
import { isStrings } from '../../../utils/is-object.ts';
import { epochs } from '../agreement/agreement.ts';
import type { Row } from '../agreement/agreement.ts';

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
  /** The cluster that `startEmpty: 'always'` has made the disk leave. Its rows stay, in case that is taken back. */
  readonly left?: string | undefined;
  readonly rows: ReadonlyMap<number, Row>;
  /** The nodes of other disks, for the status. Only those that a row names are written. */
  readonly nodes: ReadonlyMap<string, string>;
  /** What a note of version 1 has said. It is kept until the disk has a group for each of those copies. */
  readonly former?: FormerNote | undefined;
}

export interface FormerNote {
  /** The key of the instance that first used the disk. The other notes know it by this name. */
  readonly name?: string | undefined;
  /** The names of the disks that have shared partitions with this one. */
  readonly peers: readonly string[];
  /** The partitions of which the disk had a whole copy. */
  readonly whole: readonly number[];
}

/** A value from JSON, before it is checked. */
type Unchecked = Readonly<Record<string, unknown>> | undefined;

const texts = new WeakMap<Row, string>();

export function encodeNote(note: Note): string {
  const { count, isUsed, disk, cluster, left, former, nodes, rows } = note;
  const alike = Map.groupBy(rows.keys(), (partition) => textOf(rows.get(partition) as Row));
  // Most rows are as they were at the save before, and so is their text.
  const entries = Array.from(alike, ([row, partitions]) => `[${row},${partitions.join()}]`).join();
  const named = [...nodes].filter(([one]) => entries.includes(`"${one}@`));
  const head = {
    version,
    service: note.service,
    count,
    isUsed,
    disk,
    cluster,
    left,
    former,
    nodes: named,
  };
  return `${JSON.stringify(head).slice(0, -1)},"rows":[${entries}]}`;
}

export function parseNote(option: string, text: unknown): Note {
  const written = parseJson(text);
  const found = written?.['version'];
  if (typeof found === 'number' && found > version) {
    const remedy = `A later release has written this note, in version ${found}. Run that release, or delete the note.`;
    throw optionError(option, text, remedy);
  }
  const note =
    found === 1 ? fromVersion1(written) : found === 2 ? fromVersion2(written) : undefined;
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

/** Each of `groups` is a partition, followed by indices of `members`. `founders` is set while a cluster is being created. */
function fromVersion1(written: Unchecked): Note | undefined {
  const { member: name, count, founders, members, groups } = written ?? {};
  if (!isCount(count) || !isOptional(name, isText) || !isStrings(members)) return undefined;
  const isEntry = (one: unknown): one is readonly [number, ...number[]] =>
    isListOf(one, isCount) && one.length > 0 && one.slice(1).every((at) => at < members.length);
  if (!isListOf(groups, isEntry) || !isStrings(founders ?? [])) return undefined;
  const former = { name, peers: members, whole: groups.map(([partition]) => partition) };
  const isUsed = founders === undefined || groups.length > 0;
  return { count, isUsed, former: isUsed ? former : undefined, rows: new Map(), nodes: new Map() };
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
  return { service, count, isUsed, disk, cluster, left, former, rows, nodes: new Map(nodes) };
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

function isFormer(former: unknown): former is FormerNote {
  const { name, peers, whole } = (former as Unchecked) ?? {};
  return isOptional(name, isText) && isStrings(peers) && isListOf(whole, isCount);
}

const isText = (one: unknown): one is string => typeof one === 'string';
const isCount = (one: unknown): one is number => Number.isSafeInteger(one) && (one as number) >= 0;
const isId = (one: unknown): one is string => isText(one) && /^[\da-z]{1,32}$/.test(one);
const isMember = (one: unknown): one is string => isText(one) && /^[\da-z]+@[\da-z]*$/.test(one);
const isGroup = (one: unknown): boolean => isListOf(one, isMember);

function isListOf<T>(list: unknown, test: (one: unknown) => one is T): list is readonly T[] {
  return Array.isArray(list) && list.every(test);
}

function isOptional<T>(one: unknown, test: (one: unknown) => one is T): one is T | undefined {
  return one === undefined || test(one);
}
