/**
 * Smooths the round trips to each node by their median, so that a single slow answer has no effect.
 */

export class LatencyFilter {
  readonly #size: number;
  readonly #nodesMax: number;
  /** The latest samples by node, the node with the oldest update first. */
  readonly #samples = new Map<string, readonly number[]>();

  /** @param nodesMax beyond this number, the node with the oldest update is forgotten */
  constructor(size: number, nodesMax: number) {
    this.#size = size;
    this.#nodesMax = nodesMax;
  }

  get nodes(): number {
    return this.#samples.size;
  }

  /**
   * Adds a sample and returns the median of the node's recent samples. With an even count, returns the larger middle
   * value.
   */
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
