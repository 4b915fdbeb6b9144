/** Caches the network coordinates of members on the main thread, and refreshes them while they are used. */

import type { CoordinateView } from '../coordinates/proximity.ts';
import type { Clock } from './clock.ts';

/** Maximum age of the cached coordinates, which change slowly. The first read after that fetches them again. */
export const coordinatesAgeMsMax = 10_000;

export class CoordinateCache {
  readonly #fetch: () => Promise<CoordinateView>;
  readonly #clock: Clock;
  #view: CoordinateView = new Map();
  #fetchedAt = Number.NEGATIVE_INFINITY;
  #isFetching = false;

  constructor(fetch: () => Promise<CoordinateView>, clock: Clock) {
    this.#fetch = fetch;
    this.#clock = clock;
  }

  /** Returns the cached coordinates at once. If they are too old, it also starts to fetch new ones. */
  read(): CoordinateView {
    if (this.#clock.now() - this.#fetchedAt >= coordinatesAgeMsMax && !this.#isFetching) {
      // `refresh` never rejects.
      void this.refresh();
    }
    return this.#view;
  }

  /**
   * Fetches the coordinates. If that fails, the old ones are kept: they only affect the order of instances.
   * Never rejects.
   */
  async refresh(): Promise<void> {
    this.#isFetching = true;
    try {
      this.#view = await this.#fetch();
    } catch {
      // The thread is being restarted, or the node is shut down.
    } finally {
      this.#fetchedAt = this.#clock.now();
      this.#isFetching = false;
    }
  }
}
