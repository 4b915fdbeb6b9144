/** Smooths the round-trip times to each node by taking their median, so that one slow answer has no effect. */

import { BoundedMap } from '../utils/bounded-map.ts';

export class LatencyFilter {
  readonly #size: number;
  /** The latest round-trip times, keyed by node name. The least recently updated node comes first. */
  readonly #samples: BoundedMap<string, readonly number[]>;

  /** @param nodesMax maximum number of nodes. Above this limit, the least recently updated node is removed. */
  constructor(size: number, nodesMax: number) {
    this.#size = size;
    this.#samples = new BoundedMap(nodesMax);
  }

  get nodes(): number {
    return this.#samples.size;
  }

  /** Adds a sample and returns the median of the node's recent samples (for an even count, the upper median). */
  sample(node: string, rttSeconds: number): number {
    const samples = [...(this.#samples.get(node) ?? []), rttSeconds].slice(-this.#size);
    this.#samples.set(node, samples);
    const sorted = samples.toSorted((a, b) => a - b);
    return sorted[Math.floor(sorted.length / 2)] ?? rttSeconds;
  }

  forget(node: string): void {
    this.#samples.delete(node);
  }
}
