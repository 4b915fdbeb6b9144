/** Remembers what a client's option `where` has said about each instance, so that no request runs the predicate. */

import type { FolkmootError } from '../../model/error.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { accepts } from '../../options/where.ts';
import type { Where } from '../../options/where.ts';

export class Verdicts {
  readonly #where: Where;
  /** A change of an instance creates a new object, and so a new key. */
  readonly #known = new WeakMap<ServiceInstance, boolean | FolkmootError>();
  #hasThrown = false;

  constructor(where: Where) {
    this.#where = where;
  }

  /** Never throws, because a client also looks instances up in timers and in the events of its sockets. */
  readonly accepts = (instance: ServiceInstance): boolean => this.#of(instance) === true;

  /** The error that calls must fail with, if {@link accepts} has met one at any of these instances. */
  errorAmong(instances: () => readonly ServiceInstance[]): FolkmootError | undefined {
    if (!this.#hasThrown) return undefined;
    const verdicts = instances().map((instance) => this.#of(instance));
    return verdicts.find((verdict) => typeof verdict === 'object');
  }

  rejectedAmong(instances: readonly ServiceInstance[]): number {
    return instances.filter((instance) => !this.accepts(instance)).length;
  }

  #of(instance: ServiceInstance): boolean | FolkmootError {
    let verdict = this.#known.get(instance);
    if (verdict !== undefined) return verdict;
    try {
      verdict = accepts(this.#where, instance);
    } catch (error) {
      verdict = error as FolkmootError; // `accepts` throws nothing else.
      this.#hasThrown = true;
    }
    this.#known.set(instance, verdict);
    return verdict;
  }
}

/** The clause that follows a number of instances in an error message. `rejected` is `undefined` without `where`. */
export function rejectedText(rejected: number | undefined): string {
  return rejected === undefined ? '' : `, of which the option where rejects ${rejected}`;
}
