/** Explains the status of a member by listing the facts that led to it, with their causes. */

import type { Fact } from '../model/members/fact.ts';
import { AddressBook } from './address-book.ts';
import type { Journal, JournalEntry } from './journal.ts';
import { isMissed, Narrator } from './narrator.ts';
import type { KnownStatus, NarratedFact } from './narrator.ts';

/** Maximum number of steps in an explanation. A longer explanation keeps its first step and its newest steps. */
export const stepsMax = 64;

/** Maximum number of name conflicts in an explanation. Also the maximum number of refutations by the local node. */
export const repeatedStepsMax = 3;

/** One step in the explanation of a member's status. */
export interface Step {
  /** When the step happened, in Unix milliseconds by the local node's clock. */
  readonly at: number;
  /** The fact of this step, and its direct consequences. */
  readonly entries: readonly JournalEntry[];
  /** The step as one line of English. */
  readonly text: string;
}

/** The explanation of a member's status, as plain data. */
export interface Reasons {
  readonly name: string;
  /** The name of the node that observed the member and gives this explanation. */
  readonly observer: string;
  readonly status: KnownStatus;
  /** When the member got its current status, by the observer's clock; `undefined` if the time is unknown. */
  readonly since: number | undefined;
  /** The steps from the member's last join to its current status, oldest first. */
  readonly chain: readonly Step[];
  /** How many earlier suspicions the member has refuted since its last join. `chain` omits those suspicions. */
  readonly refutedBefore: number;
  /**
   * Why steps are missing. `dropped`: the journal is full and has dropped its oldest entries. `checkpoint`: some
   * changes never reached this thread, so their causes are unknown.
   */
  readonly gaps: readonly ('dropped' | 'checkpoint')[];
  /** The earliest time that the journal still covers; `undefined` if the journal has dropped no entries. */
  readonly journalSince: number | undefined;
}

/** Explains the status that the member `name` has after the journal's latest entry. */
export function reasonsFor(journal: Journal, name: string, observer: string): Reasons {
  const base = journal.base.get(name);
  const book = new AddressBook(journal.base.values());
  for (const { fact } of journal.entries) book.take(fact);
  const narrator = new Narrator(name, {
    before: base,
    start: journal.baseStarts.get(name),
    observer,
    book,
  });
  const story = new Story(narrator);
  for (const entry of journal.about(name)) story.take(entry);
  const gaps: ('dropped' | 'checkpoint')[] = [];
  if (base !== undefined && !story.hasBeginning) gaps.push('dropped');
  if (story.chain.some(({ entries }) => isMissed(entries[0]?.fact))) gaps.push('checkpoint');
  return {
    name,
    observer,
    status: narrator.status,
    since: narrator.since,
    chain: story.chain,
    refutedBefore: story.refutedBefore,
    gaps,
    journalSince: journal.baseAt,
  };
}

/** Collects the facts that explain the status of one node. */
class Story {
  readonly #narrator: Narrator;
  #steps: NarratedFact[] = [];
  refutedBefore = 0;
  /** Whether the collected steps begin with the member's join. */
  hasBeginning = false;

  constructor(narrator: Narrator) {
    this.#narrator = narrator;
  }

  get chain(): readonly Step[] {
    return this.#steps.map(({ entries, text }) => ({
      at: entries.at(-1)?.fact.at ?? 0,
      entries,
      text: text(),
    }));
  }

  take(entry: JournalEntry): void {
    const { fact } = entry;
    const { narrated, isNew } = this.#narrator.narrate(entry);
    if (isJoin(fact)) this.#beginWith(narrated);
    else if ((explainsStatus(fact) || narrated.mayBeRestart) && !this.#steps.includes(narrated)) {
      if (isNew) this.#forgetWhatIsSettled(fact);
      this.#steps.push(narrated);
    }
    this.#shorten();
  }

  /** Restarts the explanation at the member's join. Steps before the join do not explain the current status. */
  #beginWith(narrated: NarratedFact): void {
    this.#steps = [narrated];
    this.hasBeginning = true;
    this.refutedBefore = 0;
  }

  /** Removes outdated steps. A new suspicion replaces the old suspicion, and a new leave replaces the old leave. */
  #forgetWhatIsSettled(fact: Fact): void {
    if (fact.kind === 'node-suspected') {
      this.refutedBefore += this.#drop(suspicionKinds).filter(isRefutation).length;
    } else if (fact.kind === 'member-leaving') {
      this.#drop(leaveKinds);
    }
  }

  #shorten(): void {
    for (const kind of repeatedKinds) {
      const repeats = this.#steps.filter(({ entries }) => entries[0]?.fact.kind === kind);
      const [oldest] = repeats;
      if (oldest === undefined || repeats.length <= repeatedStepsMax) continue;
      this.#steps = this.#steps.filter((step) => step !== oldest);
    }
    if (this.#steps.length > stepsMax) this.#steps.splice(1, 1);
  }

  /** Removes each step whose first change has one of the given `kinds`. Returns all changes of the removed steps. */
  #drop(kinds: ReadonlySet<Fact['kind']>): readonly Fact[] {
    const isOne = ({ entries }: NarratedFact): boolean => {
      const kind = entries[0]?.fact.kind;
      return kind !== undefined && kinds.has(kind);
    };
    const facts = this.#steps.filter(isOne).flatMap(({ entries }) => entries);
    this.#steps = this.#steps.filter((step) => !isOne(step));
    return facts.map(({ fact }) => fact);
  }
}

const suspicionKinds: ReadonlySet<Fact['kind']> = new Set([
  'node-suspected',
  'suspicion-confirmed',
  'node-refuted',
] as const);
const leaveKinds: ReadonlySet<Fact['kind']> = new Set(['member-leaving', 'member-stayed'] as const);
const repeatedKinds = ['name-conflicted', 'node-refreshed'] as const;

/** Whether a fact helps to explain a member's status. */
export function explainsStatus(fact: Fact): boolean {
  switch (fact.kind) {
    case 'node-suspected':
    case 'suspicion-confirmed':
    case 'node-refuted':
    case 'node-failed':
    case 'node-left':
    case 'name-conflicted':
    case 'member-leaving':
    case 'member-stayed':
    case 'member-left':
    case 'member-failed':
    case 'member-reaped':
      return true;
    case 'node-refreshed':
      return fact.cause.kind === 'refutation';
    case 'node-joined':
    case 'member-joined':
    case 'node-forgotten':
    case 'member-updated':
    case 'member-time-advanced':
      return false;
    default:
      return fact satisfies never;
  }
}

/** Whether a fact is a join or a rejoin of the node. Such a fact starts a new explanation. */
function isJoin(fact: Fact): boolean {
  return fact.kind === 'node-joined' || (fact.kind === 'member-joined' && isMissed(fact));
}

function isRefutation({ kind }: Fact): boolean {
  return kind === 'node-refuted';
}
