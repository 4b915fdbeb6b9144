/** What the checker needs of each way to hold services. */

import type { ObservedRegistry } from 'folkmoot/observer';

import type { Child } from '../support/processes/child.ts';
import type { View } from './history.ts';
import type { Owner } from './program.mjs';
import type { FaultShape } from './script.ts';

/** Ends a fault that lasts. */
export type Repair = () => Promise<void> | void;

export interface Fault<S> extends FaultShape {
  /** Never drawn by itself, nor counted: it only comes before the faults that name it as `after`. */
  readonly isPreparation?: boolean;
  strike(fixture: S, target: string): Promise<Repair | void> | Repair | void;
}

/** The processes of a subject while it runs. */
export interface Fixture {
  /** What a reader that starts now finds, and what other programs read on the server, by reader. */
  inspect(): Promise<Readonly<Record<string, View>>>;
}

export interface Subject<S extends Fixture = Fixture> {
  /** Why it cannot run on this machine. */
  readonly missing: string | undefined;
  /** The names of its owners: one letter each. */
  readonly owners: readonly string[];
  readonly instancesEach: number;
  /** How long an owner may be silent before others take it for dead. */
  readonly ttlMs: number;
  /** How long readers have to agree, not counting the time in which a process had no CPU. Default 30 s. */
  readonly settleMsMax?: number;
  readonly faults: Readonly<Record<string, Fault<S>>>;
  open(witness: Witness): Promise<S>;
}

/** How a subject tells the checker what happens. */
export interface Witness {
  /** Has this disposed of at the end, after all that is added later. */
  keep<T extends AsyncDisposable>(part: T): T;
  /** Has the CPU waits of these processes measured, and their last words shown after a failure. */
  watch(children: () => Readonly<Record<string, Child | undefined>>): void;
  /** An owner has started. It offers nothing yet. */
  born(name: string, owner: Owner): void;
  /** An owner or a reader has ended. */
  died(name: string): void;
  /** Judges all views of this reader from now on, until it has `died`. */
  read(name: string, registry: ObservedRegistry): void;
  /** Judges the next view of a reader that is not followed by `read`. */
  shown(name: string, view: View): void;
  /** Allows readers to lose an instance or all of an owner (`''`: of all owners) in this round, as the manual says. */
  excuse(name: string, reason: string): void;
  /** Reports a violation that only the subject can see. */
  violated(text: string): void;
  portOf(instance: string): number;
}

export function instancesOf({ owners, instancesEach }: Pick<Subject, 'owners' | 'instancesEach'>) {
  return owners.flatMap((owner) => Array.from({ length: instancesEach }, (_, at) => owner + at));
}

/** Stops a process as a frozen machine would. */
export function pauseChild(child: Child | undefined): Repair {
  child?.signal('SIGSTOP');
  return () => child?.signal('SIGCONT');
}
