/**
 * Holds the target of `stopOnSignals`, and holds it only weakly once it has ended. It cannot simply be dropped: after
 * `shutdown` or a failure, its servers still run, and a signal must drain them. Those servers keep it in memory.
 */

import type { FolkmootNode, StopOptions } from './api.ts';
import { internals, internalsOf } from './internals.ts';

/** The key of a registry's lifetimes. The registry is a higher layer, so the key cannot be imported. */
const lifetimes = Symbol.for('folkmoot.lifetimes');

type Target = Pick<FolkmootNode, 'stop'> & {
  readonly [lifetimes]?: readonly { readonly hasEnded: boolean }[];
};

export class StopTarget {
  readonly #weak: WeakRef<Target>;
  #running: Target | undefined;

  constructor(target: Target) {
    this.#weak = new WeakRef(target);
    this.#running = target;
    if (internals in target)
      internalsOf(target).onClose.add(this, () => (this.#running = undefined));
  }

  get isCollected(): boolean {
    return this.#weak.deref() === undefined;
  }

  /** A registry does not announce its end, so it must be asked. */
  releaseIfEnded(): void {
    if (this.#running?.[lifetimes]?.every(({ hasEnded }) => hasEnded)) this.#running = undefined;
  }

  async stop(options?: StopOptions): Promise<void> {
    return this.#weak.deref()?.stop(options);
  }
}
