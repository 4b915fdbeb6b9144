/** Describes the history of one node in English, as a series of steps. A step is a change and its consequences. */

import { evolve } from '../model/members/evolve.ts';
import type { Members } from '../model/members/evolve.ts';
import type { Fact } from '../model/members/fact.ts';
import type { Member, MemberStatus } from '../model/members/member.ts';
import type { AddressBook } from './address-book.ts';
import type { JournalEntry } from './journal.ts';
import { consequenceText, sentenceOf } from './sentences.ts';
import type { Setting } from './sentences.ts';
import { listedStatusOf, mayBeRestart, statusStartOf } from './status-start.ts';
import type { StatusStart } from './status-start.ts';

/** A member's status, with two extra values. `reaped`: the member was removed. `unknown`: there is no data. */
export type KnownStatus = MemberStatus | 'reaped' | 'unknown';

/** One step of a member's history: a change and its consequences, with an English text that describes them. */
export interface NarratedFact {
  readonly entries: JournalEntry[];
  /** Whether the step may be a restart that was too quick to change the member's status. */
  readonly mayBeRestart: boolean;
  /** Composed on demand, because a reader shows few of a burst's steps. */
  text: () => string;
}

export interface NarratorOptions {
  /** The member's record as it was before the first journal entry. */
  readonly before: Member | undefined;
  /** When `before` got its status. */
  readonly start: StatusStart | undefined;
  /** The name of the local node, whose journal is being described. */
  readonly observer: string;
  readonly book: AddressBook;
}

export class Narrator {
  readonly #name: string;
  readonly #observer: string;
  readonly #book: AddressBook;
  readonly #members: Members = new Map();
  /** The latest narrated fact. Later facts that are consequences of the same change are added to it. */
  #open: NarratedFact | undefined;
  #suspectedAt: number | undefined;
  #accuser: string | undefined;
  #confirmations = 0;
  #start: StatusStart | undefined;
  #wasListed: boolean;

  constructor(name: string, { before, start, observer, book }: NarratorOptions) {
    this.#name = name;
    this.#observer = observer;
    this.#book = book;
    this.#wasListed = listedStatusOf(before) !== undefined;
    if (before === undefined) return;
    this.#members.set(name, before);
    this.#start = start;
    if (before.nodeState === 'suspect') this.#suspectedAt = before.nodeStateSince;
  }

  /** The node's record after all changes narrated so far; `undefined` if the node has been forgotten. */
  get member(): Member | undefined {
    return this.#members.get(this.#name);
  }

  /** The node's status after all changes narrated so far. */
  get status(): KnownStatus {
    return listedStatusOf(this.member) ?? (this.#wasListed ? 'reaped' : 'unknown');
  }

  /** When the node got its current status; `undefined` if the time is unknown. */
  get since(): number | undefined {
    return this.status === 'unknown' ? undefined : this.#start?.at;
  }

  /** Whether {@link since} is the time of the push/pull that first listed the node. That tells nothing of its age. */
  get isFirstSight(): boolean {
    return this.#start?.isFirstSight === true;
  }

  /** Adds a journal entry to the history. If the previous entry caused this entry, the two entries form one step. */
  narrate(entry: JournalEntry): { readonly narrated: NarratedFact; readonly isNew: boolean } {
    const { fact } = entry;
    const before = this.#members.get(this.#name);
    evolve(this.#members, fact);
    const after = this.#members.get(this.#name);
    this.#wasListed ||= listedStatusOf(after) !== undefined;
    this.#start = statusStartOf(fact, before, after) ?? this.#start;
    const result = this.#continue(entry) ?? this.#begin(entry, before);
    this.#count(fact);
    return result;
  }

  #continue(
    entry: JournalEntry,
  ): { readonly narrated: NarratedFact; readonly isNew: false } | undefined {
    const { fact } = entry;
    const narrated = this.#open;
    const first = narrated?.entries[0]?.fact;
    if (narrated === undefined || first === undefined || !follows(entry, narrated.entries.at(-1))) {
      return undefined;
    }
    narrated.entries.push(entry);
    const { text } = narrated;
    narrated.text = isMissed(fact) ? this.#missed() : () => text() + consequenceText(fact, first);
    return { narrated, isNew: false };
  }

  #begin(entry: JournalEntry, before: Member | undefined) {
    const { fact } = entry;
    const setting = this.#settingOf(fact, before);
    const text = isMissed(fact) ? this.#missed() : () => sentenceOf(fact, setting);
    const narrated: NarratedFact = {
      entries: [entry],
      mayBeRestart: mayBeRestart(fact, before),
      text,
    };
    this.#open = narrated;
    return { narrated, isNew: true };
  }

  #missed(): () => string {
    const { status } = this;
    return () => missedText(status, this.#observer);
  }

  #settingOf(fact: Fact, before: Member | undefined): Setting {
    const isConfirmation = fact.kind === 'suspicion-confirmed' && fact.from !== this.#accuser;
    return {
      observer: this.#observer,
      before,
      suspectedAt: this.#suspectedAt,
      accuser: this.#accuser,
      confirmations: this.#confirmations + Number(isConfirmation),
      nameAt: (address) => this.#book.nameAt(address, fact),
    };
  }

  #count(fact: Fact): void {
    if (fact.kind === 'node-suspected') {
      this.#suspectedAt = fact.at;
      this.#accuser = fact.from;
      this.#confirmations = 0;
    } else if (fact.kind === 'suspicion-confirmed') {
      if (fact.from !== this.#accuser) this.#confirmations += 1;
    } else if (suspicionEnds.has(fact.kind)) {
      this.#suspectedAt = undefined;
    }
  }
}

const suspicionEnds: ReadonlySet<Fact['kind']> = new Set([
  'node-joined',
  'node-refuted',
  'node-failed',
  'node-left',
] as const);

/** Whether `entry` is a consequence of `last`, the entry right before it. */
function follows(entry: JournalEntry, last: JournalEntry | undefined): boolean {
  if (last === undefined || entry.index !== last.index + 1) return false;
  return isMissed(entry.fact) ? isMissed(last.fact) : isConsequence(entry.fact, last.fact);
}

/** Whether the previous change directly caused `fact`. For example, `node-failed` causes `member-failed`. */
function isConsequence(fact: Fact, { kind }: Fact): boolean {
  switch (fact.kind) {
    case 'member-joined':
      return kind === 'node-joined';
    case 'member-updated':
      return kind === 'node-refreshed' || kind === 'node-refuted';
    case 'member-failed':
    case 'member-left':
      return kind === 'node-failed' || kind === 'node-left';
    case 'member-reaped':
      return fact.reason === 'prune' && kind.startsWith('member-');
    case 'node-joined':
    case 'node-refreshed':
    case 'node-refuted':
    case 'node-suspected':
    case 'suspicion-confirmed':
    case 'node-failed':
    case 'node-left':
    case 'node-forgotten':
    case 'name-conflicted':
    case 'member-leaving':
    case 'member-stayed':
    case 'member-time-advanced':
      return false;
    default:
      return fact satisfies never;
  }
}

/** Whether this change was inferred afterwards, by comparing two member lists. */
export function isMissed(fact: Fact | undefined): boolean {
  return fact?.cause.kind === 'checkpoint';
}

function missedText(status: KnownStatus, observer: string): string {
  return `What happened to it was missed, because the main thread of ${observer} was blocked for long or its engine was started again: how it came about is not known. Afterwards it was ${status}.`;
}
