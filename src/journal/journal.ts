/**
 * The journal keeps the latest facts in order. It also keeps the "base": the member list
 * as it was before the oldest of those facts. Applying the facts to the base gives the current member list.
 */

import { evolve } from '../model/members/evolve.ts';
import type { Members } from '../model/members/evolve.ts';
import type { Fact } from '../model/members/fact.ts';
import type { Member } from '../model/members/member.ts';
import { statusStartOf } from './status-start.ts';
import type { StatusStart } from './status-start.ts';

/** Default number of entries. A full journal takes a few megabytes, and covers an hour or more in a busy cluster. */
export const journalEntriesMaxDefault = 10_000;

/** A fact and its position in the journal. Positions start at 1 and have no gaps. */
export interface JournalEntry {
  readonly index: number;
  readonly fact: Fact;
}

export interface JournalOptions {
  /** Maximum number of entries to keep, at least 1. A full journal drops its oldest entry. */
  readonly journalEntriesMax?: number;
  /** Returns what to add to the time of a new fact, whose clock is monotonic, to get the system's time. */
  readonly correctionMs?: () => number;
}

/** Keeps the latest membership changes. Older changes are applied to the member list `base`, and then dropped. */
export class Journal {
  readonly #entriesMax: number;
  readonly #readCorrection: JournalOptions['correctionMs'];
  #correctionMs = 0;
  /** A ring buffer. Once it is full, the oldest entry is at `#oldest`. */
  readonly #ring: JournalEntry[] = [];
  #oldest = 0;
  #lastIndex = 0;
  #baseAt: number | undefined;
  readonly #base: Members = new Map();
  readonly #baseStarts = new Map<string, StatusStart>();

  constructor(options: JournalOptions = {}) {
    this.#entriesMax = Math.max(1, options.journalEntriesMax ?? journalEntriesMaxDefault);
    this.#readCorrection = options.correctionMs;
  }

  /** Index of the latest entry; 0 if the journal is still empty. */
  get lastIndex(): number {
    return this.#lastIndex;
  }

  /** The maximum number of facts that the journal keeps. */
  get entriesMax(): number {
    return this.#entriesMax;
  }

  /** The earliest time that you may pass to {@link Journal.at}; `undefined` if the journal has dropped no entries. */
  get baseAt(): number | undefined {
    this.#followClock();
    return this.#baseAt;
  }

  /** The members as they were before the oldest entry. */
  get base(): ReadonlyMap<string, Member> {
    return this.#base;
  }

  /** @internal When each member of {@link base} got its status. */
  get baseStarts(): ReadonlyMap<string, StatusStart> {
    this.#followClock();
    return this.#baseStarts;
  }

  /** A copy of all entries, oldest first. */
  get entries(): readonly JournalEntry[] {
    this.#followClock();
    return [...this.#ring.slice(this.#oldest), ...this.#ring.slice(0, this.#oldest)];
  }

  append(fact: Fact): JournalEntry {
    this.#followClock();
    this.#lastIndex += 1;
    const entry: JournalEntry = { index: this.#lastIndex, fact: moved(fact, this.#correctionMs) };
    const dropped = this.#ring.length === this.#entriesMax ? this.#ring[this.#oldest] : undefined;
    if (dropped === undefined) {
      this.#ring.push(entry);
    } else {
      this.#addToBase(dropped.fact);
      this.#ring[this.#oldest] = entry;
      this.#oldest = (this.#oldest + 1) % this.#entriesMax;
    }
    return entry;
  }

  /** Returns the entries after `index`, oldest first. Entries that the journal has dropped are missing. */
  since(index: number): readonly JournalEntry[] {
    this.#followClock();
    const wanted = Math.min(this.#ring.length, Math.max(0, this.#lastIndex - index));
    const from = this.#oldest - wanted;
    if (from >= 0) return this.#ring.slice(from, this.#oldest);
    return this.#ring.slice(from).concat(this.#ring.slice(0, this.#oldest));
  }

  /** The entries about one node, oldest first. */
  about(name: string): readonly JournalEntry[] {
    return this.entries.filter((entry) => entry.fact.name === name);
  }

  /** Returns a new map of the members as they were right after entry `index`. `index` defaults to `lastIndex`. */
  replay(index = this.#lastIndex): Members {
    const wanted = this.entries.filter((entry) => entry.index <= index);
    return replay(wanted, this.#base.values());
  }

  /**
   * Returns a new map of the members as they were at `time` (Unix ms). The map includes every change that happened at
   * or before `time`, even if the change was recorded later. `time` must not be before {@link Journal.baseAt}.
   */
  at(time: number): Members {
    const wanted = this.entries.filter(({ fact }) => fact.at <= time);
    return replay(wanted, this.#base.values());
  }

  #addToBase(fact: Fact): void {
    const before = this.#base.get(fact.name);
    evolve(this.#base, fact);
    const after = this.#base.get(fact.name);
    const start = statusStartOf(fact, before, after);
    if (after === undefined) this.#baseStarts.delete(fact.name);
    else if (start !== undefined) this.#baseStarts.set(fact.name, start);
    this.#baseAt = Math.max(this.#baseAt ?? -Infinity, fact.at);
  }

  /**
   * If the system's time is set back, the facts move with it, or they would lie in the future. After a step forward
   * they stay, because the machine may only have slept.
   */
  #followClock(): void {
    const correctionMs = this.#readCorrection?.() ?? 0;
    const stepMs = correctionMs - this.#correctionMs;
    this.#correctionMs = correctionMs;
    if (stepMs >= 0) return;
    for (const [slot, { index, fact }] of this.#ring.entries()) {
      this.#ring[slot] = { index, fact: moved(fact, stepMs) };
    }
    for (const [name, start] of this.#baseStarts) {
      this.#baseStarts.set(name, { ...start, at: start.at + stepMs });
    }
    if (this.#baseAt !== undefined) this.#baseAt += stepMs;
  }
}

function moved(fact: Fact, byMs: number): Fact {
  if (byMs === 0) return fact;
  // A spread would lose the fact's `toJSON`.
  const properties = Object.getOwnPropertyDescriptors(fact);
  const at = { ...properties.at, value: fact.at + byMs };
  return Object.defineProperties({}, { ...properties, at }) as Fact;
}

/** Returns the member list that results from applying `entries` to the starting list `checkpointMembers`. */
export function replay(
  entries: Iterable<JournalEntry>,
  checkpointMembers: Iterable<Member> = [],
): Members {
  const members: Members = new Map();
  for (const member of checkpointMembers) members.set(member.name, member);
  for (const { fact } of entries) evolve(members, fact);
  return members;
}
