/** Caches the records of services until their instances change. A miss costs one pass over the instances. */

import type { ServiceInstance } from '../../registry/api.ts';
import type { EncodedAnswer } from './encoded-answer.ts';

/** Maximum number of cached answers, and of their instances. The oldest answer is dropped first. */
const answersMax = 1_024;
const cachedInstancesMax = 100_000;

/** The data that an answer was built from. */
interface Basis {
  readonly instances: readonly ServiceInstance[];
  /** See `MemberNames.moves`. */
  readonly moves: number;
}

export class AnswerCache {
  readonly #entries = new Map<string, Basis & { readonly answer: EncodedAnswer }>();
  #instances = 0;

  get(key: string, { instances, moves }: Basis): EncodedAnswer | undefined {
    const entry = this.#entries.get(key);
    return entry?.instances === instances && entry.moves === moves ? entry.answer : undefined;
  }

  set(key: string, basis: Basis, answer: EncodedAnswer): void {
    this.#drop(key);
    this.#instances += basis.instances.length;
    for (const oldest of this.#entries.keys()) {
      if (this.#entries.size < answersMax && this.#instances <= cachedInstancesMax) break;
      this.#drop(oldest);
    }
    this.#entries.set(key, { ...basis, answer });
  }

  #drop(key: string): void {
    this.#instances -= this.#entries.get(key)?.instances.length ?? 0;
    this.#entries.delete(key);
  }
}
