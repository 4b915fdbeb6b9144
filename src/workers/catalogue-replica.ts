/** The main thread's copy of the catalogue, from which a restarted engine resumes. */

import { resumeVersionSkip } from '../catalogue/order.ts';
import type { CatalogueEntry, OwnerDelta } from '../model/catalogue-message.ts';

interface OwnerState {
  readonly epoch: number;
  version: number;
  /** Entries in ascending order of version, without deleted ones. */
  readonly entries: Map<string, CatalogueEntry>;
}

export class CatalogueReplica {
  readonly #owners = new Map<string, OwnerState>();

  /** Applies an engine's deltas. Each delta continues from the previous delta of the same owner. */
  apply(deltas: readonly OwnerDelta[]): void {
    for (const delta of deltas) this.#apply(delta);
  }

  /** The complete state of every owner. */
  states(): readonly OwnerDelta[] {
    return [...this.#owners].map(([owner, { epoch, version, entries }]) => ({
      owner,
      epoch,
      from: 0,
      to: version,
      entries: [...entries.values()],
    }));
  }

  /**
   * Like {@link states}, for the next engine instance of the node `own`. Always increases the node's version: the
   * previous instance may have gossiped changes that the main thread never received, and one version must not stand for
   * two contents.
   */
  statesForNextInstance(own: Pick<OwnerDelta, 'owner' | 'epoch'>): readonly OwnerDelta[] {
    const known = this.#owners.get(own.owner);
    const state = known ?? { epoch: own.epoch, version: 0, entries: new Map() };
    state.version += resumeVersionSkip;
    this.#owners.set(own.owner, state);
    return this.states();
  }

  #apply({ owner, epoch, from, to, entries }: OwnerDelta): void {
    // Epoch 0 says that the owner is no longer known.
    if (epoch === 0) {
      this.#owners.delete(owner);
      return;
    }
    const known = from === 0 ? undefined : this.#owners.get(owner);
    const state = known ?? { epoch, version: to, entries: new Map<string, CatalogueEntry>() };
    state.version = to;
    for (const entry of entries) {
      // Reinserted at the end, to keep the map in order of version.
      state.entries.delete(entry.id);
      if (entry.body !== null) state.entries.set(entry.id, entry);
    }
    this.#owners.set(owner, state);
  }
}
