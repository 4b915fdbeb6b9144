/**
 * In a new cluster, several owners may start a partition before they hear of each other. The group of each is then only a
 * part of the holders, and a majority of it proves nothing.
 */

import { noticeMs } from './arrivals.ts';

export interface FirstCopiesOptions {
  readonly copies: number;
  readonly clock: { now(): number };
  /** The group of a whole copy. */
  groupOf(partition: number): readonly string[] | undefined;
}

export class FirstCopies {
  readonly #options: FirstCopiesOptions;
  readonly #unconfirmed = new Set<number>();
  #youngUntil = -Infinity;

  constructor(options: FirstCopiesOptions) {
    this.#options = options;
  }

  /** Whether the owners may not yet have heard of each other's copies. */
  get isYoung(): boolean {
    return this.#options.clock.now() < this.#youngUntil;
  }

  /** Most of `copies`. */
  get quorum(): number {
    return Math.floor(this.#options.copies / 2) + 1;
  }

  /** The copies from the creation whose groups have never reached `quorum`. Any other founder may have gone on without them. */
  get unconfirmed(): ReadonlySet<number> {
    return this.#unconfirmed;
  }

  /** Notes a copy that was made while the cluster was young. */
  add(partition: number): void {
    if (this.#isSmall(partition)) this.#unconfirmed.add(partition);
  }

  update(isClusterOld: boolean): void {
    if (!isClusterOld) this.#youngUntil = this.#options.clock.now() + noticeMs;
  }

  groupChanged(partition: number): void {
    if (!this.#isSmall(partition)) this.#unconfirmed.delete(partition);
  }

  #isSmall(partition: number): boolean {
    return (this.#options.groupOf(partition)?.length ?? Infinity) < this.quorum;
  }
}
