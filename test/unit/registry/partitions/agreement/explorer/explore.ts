/**
 * Visits every reachable state of a scenario, breadth-first. One record is written, and then read.
 *
 * Each holder answers at its own time, and a write's answer may come long after it was stored. A `sync` sends only what
 * the sender had at its start, and an `acquire` brings only what its source had then.
 */

import { bitOf, Protocol } from './protocol.ts';
import type { Edge } from './protocol.ts';
import { Requests, unanswered } from './requests.ts';
import type { Scenario } from './scenarios.ts';
import type { Shipped } from './shipped.ts';
import { Queue } from './tables.ts';

/** A state of the protocol, and what has become of the record. */
interface World {
  readonly state: number;
  /** A bit for each disk that has the record. */
  readonly data: number;
  /** Whether the write is confirmed, so that `request` is the read. */
  readonly isRead: boolean;
  /** The disk that has stored the record and has yet to answer, or `nobody`. */
  readonly late: number;
  readonly request: number;
}

export interface Outcome {
  /** The steps that lead to a fault, and then the fault. */
  readonly trace?: readonly string[];
  /** The highest epoch that a disk has reached. */
  readonly epoch: number;
  /** The kinds of steps that the disks have taken. */
  readonly kinds: ReadonlySet<Edge['kind']>;
}

type Visit = (world: World, disk: number, label: string) => void;

const nobody = 7;
/** A rule that is taken out can make a scenario endless. */
const statesMax = 500_000;

function keyOf({ state, data, isRead, late, request }: World): number {
  return state * 2 ** 24 + (data | (isRead ? 1 << 7 : 0) | (late << 8) | (request << 11));
}

function worldOf(key: number): World {
  const low = key % 2 ** 24;
  return {
    state: Math.floor(key / 2 ** 24),
    data: low & 127,
    isRead: (low & (1 << 7)) !== 0,
    late: (low >> 8) & 7,
    request: low >> 11,
  };
}

export function explore(shipped: Shipped, scenario: Scenario): Outcome {
  return new Search(shipped, scenario).run();
}

class Search {
  readonly #shipped: Shipped;
  readonly #scenario: Scenario;
  readonly #protocol: Protocol;
  readonly #requests: Requests;
  readonly #queue = new Queue();
  /** By state of the protocol. */
  readonly #edges: (readonly Edge[])[] = [];
  readonly #kinds = new Set<Edge['kind']>();
  #epoch = 0;

  constructor(shipped: Shipped, scenario: Scenario) {
    const { disks, renames = {} } = scenario;
    const nodes = new Set([...disks.toLowerCase().split(''), ...Object.values(renames)]);
    this.#shipped = shipped;
    this.#scenario = scenario;
    this.#protocol = new Protocol(shipped, scenario);
    this.#requests = new Requests(shipped, [...nodes]);
  }

  run(): Outcome {
    const queue = this.#queue;
    const first = { state: 0, data: 0, isRead: false, late: nobody, request: unanswered };
    queue.add(keyOf(first), -1);
    // An inherited record may be on any one disk.
    if (this.#scenario.epoch === this.#shipped.epochs.inherited) {
      for (const disk of this.#protocol.firstReplicas)
        queue.add(keyOf({ ...first, data: bitOf(disk), isRead: true }), -1);
    }
    let at = 0;
    const visit: Visit = (world) => queue.add(keyOf(world), at);
    for (; at < queue.size; at += 1) {
      const fault = this.#expand(worldOf(queue.keyAt(at)), visit);
      if (fault)
        return { trace: [...this.#traceTo(at), fault], epoch: this.#epoch, kinds: this.#kinds };
      if (this.#edges.length > statesMax) throw new RangeError('The scenario has too many states.');
    }
    return { epoch: this.#epoch, kinds: this.#kinds };
  }

  /** Visits the successors of a world. Returns a fault if it finds one. */
  #expand(world: World, visit: Visit): string | undefined {
    const { state, data } = world;
    if (this.#edges[state] === undefined) {
      if (this.#protocol.isForked(state)) return 'two groups for one epoch';
      this.#edges[state] = this.#protocol.edgesOf(state);
      for (const { kind } of this.#edges[state]) this.#kinds.add(kind);
    }
    for (const edge of this.#edges[state]) {
      let next = edge.clears ? data & ~bitOf(edge.disk) : data;
      if (data & edge.from) next |= edge.into;
      if (this.#isExcluded(world, edge, next)) continue;
      visit({ ...world, state: edge.to, data: next }, edge.disk, edge.label);
    }
    for (let disk = 0; disk < this.#scenario.disks.length; disk += 1) {
      const fault = this.#answer(world, disk, visit);
      if (fault) return fault;
    }
    return undefined;
  }

  /** Whether a step lies outside the guarantee, or is one that `answer` prevents. `data` is as after the step. */
  #isExcluded({ state, isRead, late, request }: World, edge: Edge, data: number): boolean {
    // If most copies are lost, a record that only they had is gone.
    if (edge.survivors !== undefined) {
      const isWritten = isRead || late !== nobody || request !== unanswered;
      return isWritten && (data & edge.survivors) === 0;
    }
    if (edge.kind !== 'joins' || isRead || data & bitOf(edge.disk)) return false;
    const { openWrites = 'end in time' } = this.#scenario;
    if (openWrites === 'count') return false;
    // `acquire` waits for the running answers.
    if (late === edge.disk) return true;
    const node = this.#shipped.nodeOf(this.#protocol.diskAt(state, edge.disk).self!);
    return openWrites === 'end in time' && this.#requests.get(request).answered.includes(node);
  }

  #answer(world: World, disk: number, visit: Visit): string | undefined {
    const { state, data, isRead, late, request } = world;
    const { self, now } = this.#protocol.diskAt(state, disk);
    if (self === undefined) return undefined;
    const row = this.#protocol.rowOf(now);
    this.#epoch = Math.max(this.#epoch, row.epoch);
    const isLate = late === disk;
    if (row.copy !== 'whole' && !isLate) return undefined;
    // A read that meets the record is right.
    if (isRead && data & bitOf(disk)) return undefined;
    const stored = data | bitOf(disk);
    if (this.#scenario.answersLate && !isRead && late === nobody)
      visit({ ...world, data: stored, late: disk }, disk, 'stores the record');
    const hasEpoch = !isRead && this.#scenario.openWrites === 'have receipts';
    const next = this.#requests.answer(request, self, row, now, hasEpoch);
    if (next === undefined) return undefined;
    const { isDone } = this.#requests.get(next);
    if (isRead && isDone) return `${self} completes a read without the record`;
    const after = { ...world, data: isRead || isLate ? data : stored, request: next };
    if (isRead) visit(after, disk, 'answers the read');
    else if (!isDone) visit({ ...after, late: isLate ? nobody : late }, disk, 'answers the write');
    else
      visit(
        { ...after, isRead: true, late: nobody, request: unanswered },
        disk,
        'confirms the write',
      );
    return undefined;
  }

  #traceTo(index: number): readonly string[] {
    const parent = this.#queue.parentOf(index);
    if (parent < 0) return [];
    let line = '';
    this.#expand(worldOf(this.#queue.keyAt(parent)), (world, disk, label) => {
      if (keyOf(world) === this.#queue.keyAt(index))
        line ||= `${this.#scenario.disks[disk]} ${label}`;
    });
    return [...this.#traceTo(parent), line];
  }
}
