/**
 * Encodes which partitions an instance holds as one value of its metadata, so that every backend and every release of
 * Folkmoot carries it. The value is `count.copies.held.surplus`. Further fields follow, each of which begins
 * with a letter that names it. A reader ignores the fields that it does not know.
 */

import { errorCode, errorMessage } from '../../../utils/error-message.ts';
import { timerMsMax } from '../../../utils/timer.ts';
import type { Layout } from '../placement/placement.ts';
import { decodePage, encodePage } from './row-codec.ts';
import type { Page } from './row-codec.ts';
import { decodeSet, encodeSet } from './set-codec.ts';

/** Maximum number of partitions. With this many, each list of a claim takes at most 700 bytes of a service's record. */
export const countMax = 4_096;
/** Maximum number of copies of a partition. */
export const copiesMax = 16;
/** A claim that would be longer leaves out details, beginning with those that only the status reads. */
const detailedLengthMax = 2_200;
/** Maximum length of the rows in a claim. They get less room if the claim would be longer than `claimBytesMax`. */
const pageBytesMax = 1_200;
const claimBytesMax = 3_300;
/** So many failing partitions are always named, so that the alert for stuck partitions fires. */
const failingMin = 16;
/** Maximum number of nodes in `lastSeen`, and in `awaited`. */
const nodesMax = 4;
const ages = ['new', 'old'] as const;

/** Stands for the call in a claim's `failure`, if the program has reported a bad copy. */
export const badCopyCall = 'copy';
/** Stands for the call in a claim's `failure`, if the note cannot be saved. */
export const saveNoteCall = 'saveNote';
/** Stands for the error code in a claim's `failure`, if the call does not end. */
export const hangCode = 'timeout';

/** Only an error's code is published, because its message might hold a secret. */
export function codeOf(error: unknown): string {
  return /^(?:EIO|[A-Z][A-Z\d_]{3,39})\b/.exec(errorCode(error) ?? errorMessage(error))?.[0] ?? '';
}

/** What an instance publishes about its disk and its cluster. */
export interface DiskClaim {
  /** Whether the instance takes the cluster for a new one. */
  readonly age: 'unknown' | (typeof ages)[number];
  /** The id of the instance's disk, if it keeps groups. */
  readonly disk?: string | undefined;
  /** The id of the cluster to which the disk belongs. */
  readonly cluster?: string | undefined;
  /** Until it has a cluster: the id of the one which it would found. */
  readonly signed?: string | undefined;
  /** Until the disk has a cluster: the short hash of the name under which notes of version 1 know it. */
  readonly formerName?: string | undefined;
  /** Those of `stored` that a note of version 1 did not list as whole. */
  readonly partial: ReadonlySet<number>;
  /** The partitions for which the disk votes without a copy. */
  readonly witnessed: ReadonlySet<number>;
  /** The highest era of the disk's rows. */
  readonly era: number;
}

/** What an instance publishes. No partition is both held and surplus. */
export interface Claim extends Layout, DiskClaim {
  /** The partitions that the instance holds and owns. */
  readonly held: ReadonlySet<number>;
  /** The partitions that the instance holds, but will give up. */
  readonly surplus: ReadonlySet<number>;
  /** The partitions of which the instance has a copy that it does not serve, or has not synced since its start. */
  readonly stored: ReadonlySet<number>;
  /** The partitions of which the instance may have writes that the other holders lack. */
  readonly unsynced: ReadonlySet<number>;
  /** The nodes that have gone with the last copy of partitions that the instance wants. */
  readonly lastSeen: ReadonlyMap<string, ReadonlySet<number>>;
  /** The partitions that the instance is about to acquire. */
  readonly wanted: ReadonlySet<number>;
  /** The partitions of which it has a copy that must wait for more of the other copies. */
  readonly blocked: ReadonlySet<number>;
  /** The nodes that are away, with the partitions that wait for them. A long claim names all partitions for each. */
  readonly awaited: ReadonlyMap<string, ReadonlySet<number>>;
  /** The partitions that the instance cannot acquire, so that another instance should own them. */
  readonly declined: ReadonlySet<number>;
  /** The partitions whose copy is bad, or for which a call hangs or keeps failing. */
  readonly failing: ReadonlySet<number>;
  /** The first of these calls and its error code, such as `acquire-ENOSPC`. */
  readonly failure: string;
  /** Empty unless groups change, or a disk has just started. */
  readonly rows: Page;
  /** Only read: whether the instance keeps its disk by the rules of the releases up to 0.16.0. */
  readonly hasEarlierRules?: boolean;
  /** If the instance drains, for how long it keeps its partitions. */
  readonly restartMs: number;
  /** See `authorOf`. */
  readonly author: readonly string[];
}

/** Most lists of most claims are empty, and each server decodes each claim. */
const noPartitions: ReadonlySet<number> = new Set();
const claimPattern = /^([1-9]\d{0,8})\.([1-9]\d{0,8})\.([bg][\w-]*)\.([bg][\w-]*)(?:\.|$)/;

export function encodeClaim(claim: Claim): string {
  const { count, copies, held, surplus, age, restartMs } = claim;
  const field = (name: string, text: string): string => (text === '' ? '' : `.${name}${text}`);
  const list = (name: string, set: ReadonlySet<number>): string =>
    field(name, set.size === 0 ? '' : encodeSet(set));
  const needed =
    [count, copies, encodeSet(held), encodeSet(surplus)].join('.') +
    field('i', claim.author.join('-')) +
    field('a', age === 'unknown' ? '' : age) +
    field('r', restartMs === 0 ? '' : String(restartMs)) +
    field('e', claim.failure) +
    list('s', claim.stored) +
    list('d', claim.declined) +
    field('D', claim.disk ?? '') +
    field('C', claim.cluster ?? '') +
    field('S', claim.signed ?? '') +
    field('F', claim.formerName ?? '') +
    list('P', claim.partial) +
    list('W', claim.witnessed) +
    field('E', claim.era === 0 ? '' : String(claim.era)) +
    encodePage(claim.rows);
  const unsynced = list('u', claim.unsynced);
  const byNode = (sets: Claim['awaited'], encode: (set: ReadonlySet<number>) => string): string =>
    [...sets]
      .slice(0, nodesMax)
      .map(([node, set]) => `${encode(set)}~${Buffer.from(node).toString('base64url')}`)
      .join('');
  const lastSeen = byNode(claim.lastSeen, (set) => list('l', set));
  // `giveUp` finds a partition that waits in spite of its holders only by this list.
  const blocked = list('y', claim.blocked.intersection(held.union(surplus)));
  const brief =
    needed +
    (needed.length + blocked.length <= claimBytesMax ? blocked : '') +
    list('f', new Set([...claim.failing].slice(0, failingMin))) +
    byNode(claim.awaited, () => '.kall');
  const choices = [
    needed +
      unsynced +
      lastSeen +
      list('w', claim.wanted) +
      list('y', claim.blocked) +
      byNode(claim.awaited, (set) => list('k', set)) +
      list('f', claim.failing),
    brief + unsynced + lastSeen,
    brief + unsynced,
  ];
  // If the list does not fit, all partitions count as unsynced, which errs on the safe side.
  return choices.find(({ length }) => length <= detailedLengthMax) ?? brief + (unsynced && '.uall');
}

/** How many bytes the rows may take beside these lists, which a claim never leaves out. */
export function roomForRows(count: number, sizes: readonly number[]): number {
  const listBytes = sizes.reduce((sum, size) => sum + Math.min(2 * size, count / 6), 0);
  return Math.min(pageBytesMax, claimBytesMax - listBytes);
}

/** Returns `undefined` if the text is not a claim. Numbers that are not partitions are dropped. */
export function decodeClaim(text: string): Claim | undefined {
  const match = claimPattern.exec(text);
  if (match === null) return undefined;
  const [start, countText = '', copiesText = '', heldText = '', surplusText = ''] = match;
  const [count, copies] = [Number(countText), Number(copiesText)];
  if (count > countMax || copies > copiesMax) return undefined;
  const further = text.slice(start.length).split('.');
  const byName = Object.groupBy(further, (one) => one.charAt(0));
  const field = (name: string, pattern: RegExp): string =>
    byName[name]?.find((one) => pattern.test(one.slice(1)))?.slice(1) ?? '';
  const setOf = (set: string): Set<number> =>
    new Set(set === 'all' ? Array(count).keys() : decodeSet(set, count));
  const list = (name: string): ReadonlySet<number> =>
    byName[name] ? setOf(field(name, /^(?:all|[bg][\w-]*)$/)) : noPartitions;
  const held = setOf(heldText);
  const age = field('a', /^\w+$/);
  const id = (name: string): string | undefined => field(name, /^[\da-z]{1,32}$/) || undefined;
  const named = (name: string): Map<string, Set<number>> => {
    const sets = new Map<string, Set<number>>();
    for (const one of byName[name]?.slice(0, nodesMax) ?? []) {
      const [, set, key] = /^.(all|[bg][\w-]*)~([\w-]+)$/.exec(one) ?? [];
      if (set && key) sets.set(Buffer.from(key, 'base64url').toString(), setOf(set));
    }
    return sets;
  };
  return {
    count,
    copies,
    held,
    surplus: setOf(surplusText).difference(held),
    stored: list('s'),
    unsynced: list('u'),
    lastSeen: named('l'),
    awaited: named('k'),
    wanted: list('w'),
    blocked: list('y'),
    declined: list('d'),
    failing: list('f'),
    failure: field('e', /^[\w-]{1,64}$/),
    age: ages.find((one) => one === age) ?? 'unknown',
    disk: id('D'),
    cluster: id('C'),
    signed: id('S'),
    formerName: id('F'),
    partial: list('P'),
    witnessed: list('W'),
    era: Number(field('E', /^\d{1,15}$/)),
    rows: decodePage(further, count),
    hasEarlierRules: field('o', /^[bg]/) !== '',
    restartMs: Math.min(timerMsMax, Number(field('r', /^\d+$/))),
    author: field('i', /^[\w-]+$/)
      .split('-')
      .filter(Boolean),
  };
}
