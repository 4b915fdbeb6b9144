/** Measures how long a connection has been silent, by looking at its byte counters from time to time. */

import { steadyNow } from '../../system/built-ins/modules.ts';

export class Silence {
  readonly #count: () => number;
  #bytes: number | undefined;
  #since = 0;

  constructor(count: () => number) {
    this.#count = count;
  }

  /** The milliseconds since the count was first read with its present value. */
  get ms(): number {
    const [bytes, now] = [this.#count(), steadyNow()];
    if (bytes !== this.#bytes) [this.#bytes, this.#since] = [bytes, now];
    return now - this.#since;
  }
}
