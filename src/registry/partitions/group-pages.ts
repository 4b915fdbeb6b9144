/**
 * Fits thousands of groups into a claim. Disks that agree about all their groups need only checksums. For the others, the
 * claim names one page of groups at a time, and those that resume make room for the next.
 */

import type { Clock } from '../clock.ts';
import { encodeGroups } from './claim.ts';
import type { Claim } from './claim.ts';
import { markOf } from './peers.ts';

type Groups = readonly (readonly [partition: number, others: readonly string[]])[];

/** The share of a claim that groups may take. */
const pageLengthMax = 1_000;
const checksumsMax = 16;
/** If no partition of a page has resumed in this time, the next page gets its turn. */
const turnMs = 3_000;

export class GroupPages {
  readonly #clock: Clock;
  readonly #wake: () => void;
  /** The page begins at this partition, or at the next one. */
  #start = 0;
  /** The number of groups at the latest call. */
  #waiting = 0;
  #cancelTurn: (() => void) | undefined;

  constructor(clock: Clock, wake: () => void) {
    this.#clock = clock;
    this.#wake = wake;
  }

  /** `all` is sorted by partition. */
  claimOf(
    all: Groups,
    checksumOf: (member: string) => number,
  ): Pick<Claim, 'groups' | 'checksums'> {
    if (all.every(([partition]) => partition < this.#start)) this.#start = 0;
    let page = all.filter(([partition]) => partition >= this.#start);
    let groups = byMark(page);
    while (page.length > 1 && encodeGroups(groups).length > pageLengthMax) {
      page = page.slice(0, page.length / 2);
      groups = byMark(page);
    }
    if (all.length !== this.#waiting) this.stop();
    this.#waiting = all.length;
    if (page.length === all.length) return { groups, checksums: new Map() };
    const end = page.at(-1)?.[0] ?? 0;
    this.#cancelTurn ??= this.#clock.after(turnMs, () => {
      this.#cancelTurn = undefined;
      this.#start = end + 1;
      this.#wake();
    });
    const members = [...new Set(all.flatMap(([, others]) => others))].slice(0, checksumsMax);
    return { groups, checksums: new Map(members.map((one) => [markOf(one), checksumOf(one)])) };
  }

  stop(): void {
    this.#cancelTurn?.();
    this.#cancelTurn = undefined;
  }
}

function byMark(page: Groups): Claim['groups'] {
  const byMember = new Map<string, Set<number>>();
  for (const [partition, others] of page) {
    for (const member of others) {
      byMember.set(member, (byMember.get(member) ?? new Set<number>()).add(partition));
    }
  }
  return new Map(Array.from(byMember, ([member, set]) => [markOf(member), set]));
}
