/**
 * Adds details to the cause of each fact: which nodes suspected the member, and which leave intent
 * was received. The engine records only the immediate cause, so this module collects the details from earlier facts. It
 * returns copies, and leaves the facts in the engine and in recordings unchanged.
 */

import type { Cause, Fact, Grounds } from '../model/members/fact.ts';

/** Adds details to the causes of membership changes. Pass every change to `complete`, in order. */
export class Causes {
  /** For each suspected member, the names of the nodes that suspect it. */
  readonly #accusers = new Map<string, readonly string[]>();
  /** The leave intent of each member that is leaving. */
  readonly #leaves = new Map<string, Grounds>();
  /** The cause of the previous fact. A fact with the cause `consequence` inherits this cause. */
  #last: Cause = { kind: 'checkpoint' };

  /** Returns the fact with details added to its cause: the nodes that suspect the member, and any leave intent. */
  complete(fact: Fact): Fact {
    const known = fact.cause.kind === 'consequence' ? this.#last : fact.cause;
    const details = this.#detailsOf(fact, known);
    this.#last = details === undefined ? known : { ...details, ...known };
    return this.#last === fact.cause ? fact : { ...fact, cause: this.#last };
  }

  #detailsOf(fact: Fact, cause: Cause): Grounds | undefined {
    const { name } = fact;
    switch (fact.kind) {
      case 'node-suspected':
        return this.#accuse(name, [], fact.from);
      case 'suspicion-confirmed':
        return this.#accuse(name, this.#accusers.get(name) ?? [], fact.from);
      case 'node-refuted':
        return this.#endSuspicion(name);
      case 'node-failed':
        return {
          ...this.#endSuspicion(name),
          ...this.#leaves.get(name),
          // `from` is empty if the change was inferred by comparing member lists.
          ...(fact.from !== '' && { by: fact.from }),
        };
      case 'node-left':
        this.#accusers.delete(name);
        return this.#leaves.get(name);
      case 'member-leaving':
        return this.#leave(name, fact.statusTime, cause);
      case 'member-joined':
        if (fact.memberState === 'leaving') return this.#leave(name, fact.statusTime, undefined);
        this.#leaves.delete(name);
        return undefined;
      case 'member-left':
        this.#leaves.delete(name);
        return fact.forced ? { forced: true } : undefined;
      case 'member-reaped':
        this.#leaves.delete(name);
        return isPrune(fact, cause) ? { forced: true } : undefined;
      case 'member-stayed':
        this.#leaves.delete(name);
        return undefined;
      case 'node-joined':
      case 'node-refreshed':
      case 'node-forgotten':
      case 'name-conflicted':
      case 'member-updated':
      case 'member-time-advanced':
      case 'member-failed':
        return undefined;
      default:
        return fact satisfies never;
    }
  }

  #accuse(name: string, before: readonly string[], by: string): Grounds | undefined {
    // `by` is empty if the change was inferred by comparing member lists. The suspecting node is then unknown.
    if (by === '') return undefined;
    // One node can suspect a member twice: after an on-demand probe, and after a regular probe. List that node once.
    const accusers = before.includes(by) ? before : [...before, by];
    this.#accusers.set(name, accusers);
    return { accusers, by };
  }

  /** Ends the suspicion of a member, and returns the nodes that suspected it. */
  #endSuspicion(name: string): Grounds | undefined {
    const accusers = this.#accusers.get(name);
    this.#accusers.delete(name);
    return accusers && { accusers };
  }

  #leave(name: string, time: number, cause: Cause | undefined): Grounds {
    const via = cause?.kind === 'intent' ? cause.via : undefined;
    const isForced = cause?.kind === 'command' && cause.command === 'force-leave';
    const details = { intent: { time, via }, ...(isForced && { forced: true }) };
    this.#leaves.set(name, details);
    return details;
  }
}

/**
 * Whether a member was removed on request (pruned). Returns `false` if the cause is `checkpoint`. Such a removal was
 * inferred by comparing two member lists, so its `reason` is only a guess.
 */
function isPrune(fact: Extract<Fact, { kind: 'member-reaped' }>, { kind }: Cause): boolean {
  return fact.reason === 'prune' && kind !== 'checkpoint';
}
