/** Whether a node knows its cluster yet. Each part that is still looking for it holds the readiness. */

import { BehaviorSubject, filter, firstValueFrom } from 'rxjs';

export class Readiness {
  readonly #holds = new BehaviorSubject(0);

  get isReady(): boolean {
    return this.#holds.value === 0;
  }

  /** The node is not ready until the returned function is called. Further calls of it do nothing. */
  hold(): () => void {
    let isHeld = true;
    this.#holds.next(this.#holds.value + 1);
    return () => {
      if (isHeld) this.#holds.next(this.#holds.value - 1);
      isHeld = false;
    };
  }

  /** Resolves when nothing holds the readiness. */
  async reached(): Promise<void> {
    await firstValueFrom(this.#holds.pipe(filter((holds) => holds === 0)));
  }
}
