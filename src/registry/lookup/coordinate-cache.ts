/** The main thread's cache of the members' network coordinates. The cache is refreshed only while it is in use. */

import type { CoordinateView } from '../../coordinates/proximity.ts';
import type { Clock } from '../clock.ts';

/** Maximum age of the cached coordinates, which change slowly. Reading an older cache starts a refresh. */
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

  /** Returns the cached coordinates at once. If they are too old, also starts a refresh in the background. */
  read(): CoordinateView {
    if (this.#clock.now() - this.#fetchedAt >= coordinatesAgeMsMax && !this.#isFetching) {
      // `refresh` never rejects.
      void this.refresh();
    }
    return this.#view;
  }

  /**
   * Fetches the coordinates. Never rejects. If the fetch fails, the old coordinates are kept.
   * Outdated coordinates are harmless, because they affect only the order of instances.
   */
  async refresh(): Promise<void> {
    this.#isFetching = true;
    try {
      this.#view = await this.#fetch();
    } catch {
      // The worker thread is restarting, or the node is shut down. Keep the old coordinates.
    } finally {
      this.#fetchedAt = this.#clock.now();
      this.#isFetching = false;
    }
  }
}
