/**
 * The indexes of Consul's blocking queries: each key has a number that increases with its changes. Clients
 * send the index that they know, and get an answer once the key they ask about has a higher one. Keys
 * contain names, so their letter case does not matter.
 *
 * An index consists of the time of the change and, in its last digits, of a number for the agent. So it is higher
 * after a restart, too, and one that a client has from another agent is recognised: by comparing it with
 * those of this agent, nobody could say what that client has seen.
 */

import { createHash } from 'node:crypto';

import { nameKey } from '../../model/service.ts';
import type { Wait } from './consul-request.ts';

/** How many agents are told apart. Indexes stay below 2^53, up to which JavaScript has all whole numbers. */
const agentsMax = 1_024;

/** Times count from 2020 on. */
const firstTime = Date.UTC(2020, 0);

/** Of how many keys the index is kept. There can be any number of names of events and of former services. */
const keysMax = 100_000;

export class Indexes {
  readonly #now: () => number;
  readonly #agent: number;
  /** The index of all keys that are not in `#byKey`. */
  #others: number;
  readonly #waiters = new Map<string, Set<() => void>>();
  readonly #byKey = new Map<string, number>();
  #last: number;
  #waiting = 0;

  /** `agent`: the name of this node. `now`: milliseconds since the Unix epoch. */
  constructor(agent: string, now: () => number) {
    this.#now = now;
    this.#agent = createHash('sha256').update(agent).digest().readUInt16BE() % agentsMax;
    this.#last = 0;
    this.#last = this.#next();
    this.#others = this.#last;
  }

  /** The index of a key, which never decreases. */
  of(key: string): number {
    return this.#byKey.get(nameKey(key)) ?? this.#others;
  }

  /** Gives these keys a common new index, and wakes the requests that wait for them. */
  touch(keys: Iterable<string>): void {
    this.#last = this.#next();
    for (const key of Array.from(keys, nameKey)) {
      // The key is not moved to the end: V8 would keep each deleted copy, and search all of them next time.
      this.#byKey.set(key, this.#last);
      for (const wake of this.#waiters.get(key) ?? []) wake();
    }
    if (this.#byKey.size > keysMax) this.#forget();
  }

  /** Forgets the half that has not changed for the longest time. Their common index is the highest of them. */
  #forget(): void {
    for (const [key, index] of [...this.#byKey].sort(([, a], [, b]) => a - b)) {
      if (this.#byKey.size <= keysMax / 2) return;
      this.#byKey.delete(key);
      this.#others = index;
    }
  }

  /**
   * Resolves when the key has a higher index than `after`, when `waitMs` have passed, or when `signal` is
   * aborted. Resolves at once if `after` is not an index that this agent has given since it started.
   */
  passes(asked: string, { after, waitMs }: Wait, signal: AbortSignal): Promise<void> {
    const key = nameKey(asked);
    const isOwn = after <= this.#last && after % agentsMax === this.#agent;
    if (!isOwn || this.of(key) > after || signal.aborted) return Promise.resolve();
    return new Promise((resolve) => {
      const waiters = this.#waiters.get(key) ?? new Set();
      this.#waiters.set(key, waiters);
      this.#waiting += 1;
      const end = (): void => {
        clearTimeout(timer);
        signal.removeEventListener('abort', end);
        waiters.delete(end);
        if (waiters.size === 0) this.#waiters.delete(key);
        this.#waiting -= 1;
        resolve();
      };
      const timer = setTimeout(end, waitMs);
      // Who waits does not keep a process alive that is done.
      timer.unref();
      waiters.add(end);
      signal.addEventListener('abort', end, { once: true });
    });
  }

  /** The number of waiting requests. */
  get waiting(): number {
    return this.#waiting;
  }

  /** Higher than all before, even if the clock was set back. */
  #next(): number {
    const time = Math.max(0, this.#now() - firstTime) * agentsMax + this.#agent;
    return Math.max(time, this.#last + agentsMax);
  }
}
