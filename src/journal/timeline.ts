/** The history of the cluster as English sentences, in the order in which this node learned of the changes. */

import type { Fact } from '../model/members/fact.ts';
import type { Member } from '../model/members/member.ts';
import { AddressBook } from './address-book.ts';
import { explainsStatus } from './explanation.ts';
import type { Journal, JournalEntry } from './journal.ts';
import { Narrator } from './narrator.ts';
import type { KnownStatus, NarratedFact } from './narrator.ts';
import { changedTags } from './sentences.ts';
import type { StatusStart } from './status-start.ts';

export interface TimelineStep {
  /** The journal index of the step's first entry. It identifies the step, and orders the steps. */
  readonly index: number;
  /** When the step happened, in Unix milliseconds by the local node's clock. */
  readonly at: number;
  /** The name of the node that the step is about. */
  readonly name: string;
  /** The status of the node `name` after the step. */
  readonly status: KnownStatus;
  readonly text: string;
}

type TimelineSource = Pick<Journal, 'base' | 'since'> & Partial<Pick<Journal, 'baseStarts'>>;

/** Converts journal entries to timeline steps. Each call of `read` continues where the previous call stopped. */
export class Timeline {
  readonly #journal: TimelineSource;
  readonly #observer: string;
  readonly #book: AddressBook;
  readonly #narrators = new Map<string, Narrator>();
  #lastIndex = 0;

  /** `observer` is the name of the node that the journal belongs to. */
  constructor(journal: TimelineSource, observer: string) {
    this.#journal = journal;
    this.#observer = observer;
    this.#book = new AddressBook(journal.base.values());
    const { base, baseStarts } = journal;
    for (const [name, member] of base) this.#begin(name, member, baseStarts?.get(name));
  }

  /** The latest `max` steps since the last call, oldest first. Changes without a visible effect are omitted. */
  read(max = Infinity): readonly TimelineStep[] {
    const entries = this.#journal.since(this.#lastIndex);
    for (const { fact } of entries) this.#book.take(fact);
    const steps = new Map<NarratedFact, { readonly name: string; readonly status: KnownStatus }>();
    for (const entry of entries) {
      const { name } = entry.fact;
      const narrator = this.#narrators.get(name) ?? this.#begin(name);
      const { narrated } = narrator.narrate(entry);
      steps.set(narrated, { name, status: narrator.status });
      this.#lastIndex = entry.index;
    }
    const latest: TimelineStep[] = [];
    for (const [narrated, { name, status }] of [...steps].toReversed()) {
      if (latest.length === max) break;
      const { index, fact: first } = narrated.entries[0] as JournalEntry; // A step begins with an entry.
      if (narrated.mayBeRestart || narrated.entries.some(({ fact }) => isNoteworthy(fact, first)))
        latest.push({ index, at: first.at, name, status, text: narrated.text() });
    }
    this.#dropPast(entries);
    return latest.toReversed();
  }

  /** When a member got its status. Its record alone does not tell when it began to leave, or was forced to. */
  sinceOf({ name, status, goneSince, nodeStateSince }: Member): number {
    const narrator = this.#narrators.get(name);
    return (
      (narrator?.status === status ? narrator.since : undefined) ?? goneSince ?? nodeStateSince
    );
  }

  /** Whether a member may have had its status before {@link sinceOf}, at which this node only learned of it. */
  isFirstSight(name: string): boolean {
    return this.#narrators.get(name)?.isFirstSight === true;
  }

  /** Forgets the past. This clean-up limits memory use when a web page shows the timeline for months. */
  #dropPast(entries: readonly JournalEntry[]): void {
    this.#book.forgetPast();
    for (const {
      fact: { name },
    } of entries) {
      if (this.#narrators.get(name)?.member === undefined) this.#narrators.delete(name);
    }
  }

  #begin(name: string, before?: Member, start?: StatusStart): Narrator {
    const narrator = new Narrator(name, {
      before,
      start,
      observer: this.#observer,
      book: this.#book,
    });
    this.#narrators.set(name, narrator);
    return narrator;
  }
}

/** Whether the timeline should show this change. `first` is the change that began the same timeline step. */
function isNoteworthy(fact: Fact, first: Fact): boolean {
  if (fact.kind === 'member-updated')
    return !('tags' in first) || changedTags(fact.previousTags, first.tags).length > 0;
  return fact.kind === 'node-joined' || fact.kind === 'member-joined' || explainsStatus(fact);
}
