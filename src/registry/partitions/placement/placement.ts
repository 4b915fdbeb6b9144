/**
 * Decides which instances should own each partition. The result depends only on the arguments.
 *
 * Each instance has its own pseudo-random order of the partitions, as in Maglev (Eisenbud et al. 2016). All instances go
 * through their orders at once, at speeds that match their shares. An instance takes each partition that still lacks a
 * copy, until its load reaches a bound. This is rendezvous hashing with bounded loads, but it needs no score for each
 * pair of partition and instance, and its loads vary less, so that the bound rarely displaces a partition.
 *
 * Never change the result: nodes with different versions of Folkmoot must agree on it.
 */

import { byNodeAndId } from '../../view/instance-list.ts';
import { rendezvousHash } from '../../lookup/rendezvous.ts';
import { fairShares } from './fair-shares.ts';
import type { Sharer } from './fair-shares.ts';
import { Shuffle } from './shuffle.ts';

/** What placement needs to know of an instance. `node` and `id` are the instance's identity. */
export interface Candidate {
  readonly node: string;
  readonly id: string;
  readonly weight: number;
  readonly zone: string;
}

/** The number of partitions, and the number of copies of each. */
export interface Layout {
  readonly count: number;
  readonly copies: number;
}

/** How far a load may exceed its fair share: by this fraction, or by `slackMin` partitions if that is more. */
const slackShare = 0.15;
const slackMin = 3;

/** How many partitions an instance skips at once, at most. More would mostly be looked at in vain. */
const skips = { max: 64, perShare: 4 } as const;

/** About so many partitions are drawn for each one that an instance takes. */
const drawsPerShare = 24;

/** Returns the owners of each partition. An instance of weight 0 owns nothing. */
export function place<T extends Candidate>(
  candidates: readonly T[],
  layout: Layout,
): readonly (readonly T[])[] {
  const { count } = layout;
  const { sharers, nodes, zones } = numbered(candidates);
  const copies = Math.min(layout.copies, nodes);
  const weights = sharers.reduce((sum, { weight }) => sum + weight, 0);
  const shares = fairShares(sharers, count, copies);
  // The number of skips decides who wins a tie. All releases must agree on that, so a tie repeats the placement with `skips.max`.
  for (let skipsPerShare: number = skips.perShare; ; skipsPerShare = Infinity) {
    const takers = shares.map(({ sharer, share }) => {
      const bound = boundOf(share, (count * copies * sharer.weight) / weights);
      return new Taker(sharer, share, bound, count);
    });
    const table = new Table<T>(count, copies, zones);
    if (takeInTurns(takers, table, skipsPerShare) && skipsPerShare < Infinity) continue;
    table.fillUp(takers);
    return table.owners();
  }
}

/** Lets the instances take partitions in the order of their times. Returns whether a tie may have decided an owner. */
function takeInTurns<T extends Candidate>(
  takers: readonly Taker<T>[],
  table: Table<T>,
  skipsPerShare: number,
): boolean {
  // A sorted array is a valid heap.
  const heap = takers.toSorted((a, b) => a.time - b.time);
  let hasTie = false;
  while (table.missing > 0 && heap.length > 0) {
    const taker = heap[0] as Taker<T>;
    const { time, partition } = taker;
    const isAdmitted = table.admits(partition, taker);
    if (isAdmitted) table.add(partition, taker);
    if (!taker.advance(table, skipsPerShare)) {
      const last = heap.pop() as Taker<T>;
      if (last !== taker) heap[0] = last;
    }
    siftDown(heap);
    if (isAdmitted && heap[0]?.time === time) hasTie = true;
  }
  return hasTie;
}

/**
 * The bound on an instance's load. `share` respects the zones, and `evenShare` only the weights. Where a small zone
 * raises the share, the bound stays near the even share for as long as that leaves some slack.
 */
function boundOf(share: number, evenShare: number): number {
  const aim = Math.min(share, evenShare);
  return Math.max(aim * (1 + slackShare), aim + slackMin, share * (1 + slackShare / 5) + 1);
}

interface Numbered<T> extends Sharer {
  readonly candidate: T;
}

/** Numbers the nodes and zones. A node is in the zone of its first instance. */
function numbered<T extends Candidate>(candidates: readonly T[]) {
  const zones = new Map<string, number>();
  const sorted = candidates.filter(({ weight }) => weight > 0).sort(byNodeAndId);
  let [node, zone] = [-1, -1];
  const sharers = sorted.map((candidate, at): Numbered<T> => {
    if (at === 0 || candidate.node !== sorted[at - 1]?.node) {
      node += 1;
      zone = zones.getOrInsert(candidate.zone, zones.size);
    }
    return { node, zone, weight: candidate.weight, candidate };
  });
  return { sharers, nodes: node + 1, zones: zones.size };
}

/** One instance on its way through its order of the partitions. */
class Taker<T extends Candidate> {
  readonly candidate: T;
  readonly node: number;
  readonly zone: number;
  readonly share: number;
  load = 0;
  /** The next partition in the instance's order, and when the instance reaches it. */
  partition = 0;
  time = Infinity;
  readonly #loadMax: number;
  readonly #seed: number;
  readonly #order: Shuffle;

  constructor(sharer: Numbered<T>, share: number, bound: number, count: number) {
    const { node, id } = sharer.candidate;
    this.candidate = sharer.candidate;
    this.node = sharer.node;
    this.zone = sharer.zone;
    this.share = share;
    this.#order = new Shuffle(count, drawsPerShare * share);
    this.#seed = Math.floor(rendezvousHash([node, id]) * 2 ** 32) | 0;
    // Each instance rounds its bound at another point. Otherwise one more server could lower all bounds at once.
    this.#loadMax = Math.floor(bound - this.#random(-1));
    this.#draw();
    this.#schedule();
  }

  /** Moves on in the order. Returns `false` if the instance is full, or has been through all partitions. */
  advance(table: Table<T>, skipsPerShare: number): boolean {
    if (this.load >= this.#loadMax) return false;
    // A partition that refuses an instance now always will. Skipping it spares the heap.
    const skipsMax = Math.min(skips.max, Math.ceil(skipsPerShare * this.share));
    for (let skipped = 0; skipped <= skipsMax; skipped += 1) {
      if (this.#order.drawn === this.#order.count) return false;
      this.#draw();
      if (table.admits(this.partition, this)) break;
    }
    this.#schedule();
    return true;
  }

  #draw(): void {
    this.partition = this.#order.draw(this.#random(2 * this.#order.drawn));
  }

  /** The times are exponentially distributed, so an instance comes first in proportion to its share. */
  #schedule(): void {
    const rank = this.#order.drawn - 1;
    const passed = (rank + this.#random(2 * rank + 1)) / this.#order.count;
    this.time = -Math.log(1 - passed) / this.share;
  }

  /** The number at `index` in the instance's SplitMix32 sequence: from 0 up to, but not including, 1. */
  #random(index: number): number {
    const state = (this.#seed + Math.imul(index, 0x9e3779b9)) | 0;
    let bits = Math.imul(state ^ (state >>> 16), 0x21f0aaad);
    bits = Math.imul(bits ^ (bits >>> 15), 0x735a2d97);
    return ((bits ^ (bits >>> 15)) >>> 0) / 2 ** 32;
  }
}

/** The owners found so far. */
class Table<T extends Candidate> {
  /** The number of copies that have no owner yet. */
  missing: number;
  readonly #copies: number;
  /** The owners of all partitions, with `copies` slots for each. */
  readonly #slots: Taker<T>[];
  /** For each partition, the number of its owners. */
  readonly #filled: Uint8Array;
  /** For each partition, how many more copies may go to a zone that already has one. */
  readonly #spare: Uint8Array;

  constructor(count: number, copies: number, zones: number) {
    this.#slots = Array<Taker<T>>(count * copies);
    this.#filled = new Uint8Array(count);
    this.missing = count * copies;
    this.#copies = copies;
    this.#spare = new Uint8Array(count).fill(Math.max(0, copies - zones));
  }

  /** The owners of each partition. Call this when none is missing. */
  owners(): readonly (readonly T[])[] {
    const all = this.#slots.map((taker) => taker.candidate);
    const owners: T[][] = [];
    for (let at = 0; at < this.#filled.length; at += 1)
      owners.push(all.slice(at * this.#copies, (at + 1) * this.#copies));
    return owners;
  }

  admits(partition: number, { node, zone }: Taker<T>): boolean {
    const filled = this.#filled[partition] as number;
    if (filled === this.#copies) return false;
    // Most calls come before the compiler has optimised this code, and an iterator is slow until then.
    for (let at = partition * this.#copies, end = at + filled; at < end; at += 1) {
      const owner = this.#slots[at] as Taker<T>;
      if (owner.node === node || (owner.zone === zone && this.#spare[partition] === 0))
        return false;
    }
    return true;
  }

  add(partition: number, taker: Taker<T>): void {
    let at = partition * this.#copies;
    let isZoneUsed = false;
    for (const end = at + (this.#filled[partition] as number); at < end; at += 1) {
      isZoneUsed ||= (this.#slots[at] as Taker<T>).zone === taker.zone;
    }
    if (isZoneUsed) (this.#spare[partition] as number) -= 1;
    this.#slots[at] = taker;
    (this.#filled[partition] as number) += 1;
    taker.load += 1;
    this.missing -= 1;
  }

  /** Places the copies that only full instances may take. Each goes to the instance that is least overloaded. */
  fillUp(takers: readonly Taker<T>[]): void {
    const fullness = ({ load, share }: Taker<T>): number => (load + 1) / share;
    for (let partition = 0; this.missing > 0; partition += 1) {
      while (this.#filled[partition] !== this.#copies) {
        const admitted = takers.filter((taker) => this.admits(partition, taker));
        const best = admitted.reduce((a, b) => (fullness(b) < fullness(a) ? b : a));
        this.add(partition, best);
      }
    }
  }
}

interface Timed {
  readonly time: number;
}

/** Restores a binary min-heap whose first entry has changed. */
function siftDown(heap: Timed[]): void {
  const moved = heap[0];
  if (moved === undefined) return;
  let at = 0;
  for (let child = 1; child < heap.length; child = 2 * at + 1) {
    if (child + 1 < heap.length && (heap[child + 1] as Timed).time < (heap[child] as Timed).time)
      child += 1;
    if ((heap[child] as Timed).time >= moved.time) break;
    heap[at] = heap[child] as Timed;
    at = child;
  }
  heap[at] = moved;
}
