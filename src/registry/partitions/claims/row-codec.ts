/** Encodes rows as fields of a claim: a table of members, and then each row with its partitions. */

import type { Ballot, Group, Row } from '../agreement/agreement.ts';
import { decodeSet, digits, encodeSet } from './set-codec.ts';

/** A row in a claim. `asks` says that the disk waits for news from the others, which then publish their own rows. */
export interface PublishedRow extends Row {
  readonly asks: boolean;
}

export type Page = readonly (readonly [row: PublishedRow, partitions: readonly number[]])[];

/** Maximum number of members that the rows of one claim name, because a group has one digit for each. */
export const membersMax = 64;

const copyStates = ['none', 'whole', 'lost'] as const;
const flags = { asks: 4, hasSent: 8 };
const rowPattern =
  /^R[bg][\w-]*~\d{1,15}~-?\d{1,15}~\d+(?:~[\w-]*){2}(?:~\d{1,15}~[\w-]*){0,2}(?:~[\w-]*)?$/;
const texts = new WeakMap<Row, string>();

/** Equal rows have the same text. */
export function textOf(row: Row & Partial<PublishedRow>): string {
  return texts.getOrInsertComputed(row, () => partsOf(row, String).join('~'));
}

export function membersOf({ group, missed, promised, voted }: Row): Group {
  return group.concat(missed, promised?.next ?? [], voted?.next ?? [], voted?.sent ?? []);
}

/** The length of a row without its partitions. `added` are the members that it adds to the table. */
export function bytesOfRow(row: PublishedRow, added: Iterable<string>): number {
  const { length } = partsOf(row, (group) => '-'.repeat(group.length)).join('~');
  return '.R~'.length + length + [...added, ''].join('~').length;
}

export function encodePage(page: Page): string {
  const members = new Map<string, string>();
  const text = (group: Group): string =>
    group.map((one) => members.getOrInsert(one, digits.charAt(members.size))).join('');
  const rows = page.map(([row, all]) => `.R${[encodeSet(all), ...partsOf(row, text)].join('~')}`);
  const table = [...members.keys()].join('~').replaceAll('@', '_');
  return (table && `.M${table}`) + rows.join('');
}

/** Leaves out a row that is malformed, or names a member that the table lacks. */
export function decodePage(fields: readonly string[], count: number): Page {
  const table = fields.find((one) => one.startsWith('M'))?.slice(1) ?? '';
  const members = table.replaceAll('_', '@').split('~');
  const groupOf = (text = ''): Group =>
    text.split('').map((one) => members[digits.indexOf(one)] ?? '');
  const ballotOf = ([round, next]: readonly string[]): Ballot | undefined =>
    round ? { round: Number(round), next: groupOf(next) } : undefined;
  return fields
    .filter((field) => rowPattern.test(field))
    .map((field): Page[number] => {
      const [set = '', era, epoch, bits, group, missed, ...rest] = field.slice(1).split('~');
      const voted = ballotOf(rest.slice(2));
      const sent = Number(bits) & flags.hasSent ? groupOf(rest[4]) : undefined;
      const row = {
        era: Number(era),
        epoch: Number(epoch),
        group: groupOf(group),
        missed: groupOf(missed),
        copy: copyStates[Number(bits) % flags.asks] ?? 'none',
        promised: ballotOf(rest),
        voted: voted && { round: voted.round, next: voted.next, sent },
        asks: (Number(bits) & flags.asks) !== 0,
      };
      return [row, decodeSet(set, count)];
    })
    .filter(([row]) => membersOf(row).every((member) => member.includes('@')));
}

function partsOf(
  row: Row & Partial<PublishedRow>,
  text: (group: Group) => string,
): readonly (string | number)[] {
  const { era, epoch, copy, asks, group, missed, promised, voted } = row;
  const bits =
    copyStates.indexOf(copy) + (asks ? flags.asks : 0) + (voted?.sent ? flags.hasSent : 0);
  const parts = [era, epoch, bits, text(group), text(missed)];
  for (const ballot of [promised, voted]) if (ballot) parts.push(ballot.round, text(ballot.next));
  if (voted?.sent) parts.push(text(voted.sent));
  return parts;
}
