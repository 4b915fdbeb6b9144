/** The requests whose response is neither there nor late, oldest first. A linked list, so each step is O(1). */

import type { InstanceRecord } from './instance-records.ts';
import type { Avoidance } from './load-stats.ts';

export interface Timed {
  readonly record: InstanceRecord;
  readonly startedAt: number;
  /** The period of avoidance that this request tests, if it is a probe. */
  probed: Avoidance | undefined;
  older: Timed | undefined;
  newer: Timed | undefined;
}

export class Unanswered {
  oldest: Timed | undefined;
  #newest: Timed | undefined;

  add(request: Timed): void {
    request.older = this.#newest;
    if (this.#newest === undefined) this.oldest = request;
    else this.#newest.newer = request;
    this.#newest = request;
  }

  /** Returns whether the request was in the list. */
  delete(request: Timed): boolean {
    const { older, newer } = request;
    if (older === undefined && this.oldest !== request) return false;
    if (older === undefined) this.oldest = newer;
    else older.newer = newer;
    if (newer === undefined) this.#newest = older;
    else newer.older = older;
    request.older = undefined;
    request.newer = undefined;
    return true;
  }
}
