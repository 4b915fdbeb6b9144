/** Tracks whether a node is ready, which means that it has found its cluster. Any component can delay readiness. */

import { BehaviorSubject, filter, firstValueFrom } from 'rxjs';

export class Readiness {
  readonly #holds = new BehaviorSubject(0);

  get isReady(): boolean {
    return this.#holds.value === 0;
  }

  /** Delays readiness until the caller calls the returned function. That function is idempotent. */
  hold(): () => void {
    let isHeld = true;
    this.#holds.next(this.#holds.value + 1);
    return () => {
      if (isHeld) this.#holds.next(this.#holds.value - 1);
      isHeld = false;
    };
  }

  /** Resolves when the node is ready, which is when every `hold()` has been released. */
  async reached(): Promise<void> {
    await firstValueFrom(this.#holds.pipe(filter((holds) => holds === 0)));
  }
}
