/** Smooths the round-trip times to each node by taking their median, so that one slow answer has no effect. */

export class LatencyFilter {
  readonly #size: number;
  readonly #nodesMax: number;
  /** The latest round-trip times, keyed by node name. The least recently updated node comes first. */
  readonly #samples = new Map<string, readonly number[]>();

  /** @param nodesMax maximum number of nodes. Above this limit, the least recently updated node is removed. */
  constructor(size: number, nodesMax: number) {
    this.#size = size;
    this.#nodesMax = nodesMax;
  }

  get nodes(): number {
    return this.#samples.size;
  }

  /** Adds a sample and returns the median of the node's recent samples (for an even count, the upper median). */
  sample(node: string, rttSeconds: number): number {
    const samples = [...(this.#samples.get(node) ?? []), rttSeconds].slice(-this.#size);
    this.#samples.delete(node);
    this.#samples.set(node, samples);
    if (this.#samples.size > this.#nodesMax) this.#forgetOldest();
    const sorted = samples.toSorted((a, b) => a - b);
    return sorted[Math.floor(sorted.length / 2)] ?? rttSeconds;
  }

  forget(node: string): void {
    this.#samples.delete(node);
  }

  #forgetOldest(): void {
    for (const node of this.#samples.keys()) {
      this.#samples.delete(node);
      return;
    }
  }
}
