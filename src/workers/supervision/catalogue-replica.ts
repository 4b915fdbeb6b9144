/** The main thread's copy of the service catalogue. A restarted engine resumes from this copy. */

import { resumeVersionSkip } from '../../catalogue/order.ts';
import type { CatalogueEntry, OwnerDelta } from '../../model/catalogue-message.ts';

interface OwnerState {
  readonly epoch: number;
  version: number;
  /** The member's service entries in ascending order of version. Deleted entries are left out. */
  readonly entries: Map<string, CatalogueEntry>;
}

export class CatalogueReplica {
  readonly #owners = new Map<string, OwnerState>();

  /** Applies service changes from the engine. The changes of each member must arrive in order. */
  apply(deltas: readonly OwnerDelta[]): void {
    for (const delta of deltas) this.#apply(delta);
  }

  /** Returns one complete list of services for each member that offers services. */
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
   * Like {@link states}, but for a restarted engine. The crashed engine might have published a catalogue version that
   * the main thread never received. To avoid reusing that number, this method adds `resumeVersionSkip` to the version
   * of the local node (`own`).
   */
  statesForNextInstance(own: Pick<OwnerDelta, 'owner' | 'epoch'>): readonly OwnerDelta[] {
    const known = this.#owners.get(own.owner);
    const state = known ?? { epoch: own.epoch, version: 0, entries: new Map() };
    state.version += resumeVersionSkip;
    this.#owners.set(own.owner, state);
    return this.states();
  }

  #apply({ owner, epoch, from, to, entries }: OwnerDelta): void {
    // The epoch is the id of the member's current run. Epoch 0 means that the engine has forgotten the member.
    if (epoch === 0) {
      this.#owners.delete(owner);
      return;
    }
    const known = from === 0 ? undefined : this.#owners.get(owner);
    const state = known ?? { epoch, version: to, entries: new Map<string, CatalogueEntry>() };
    state.version = to;
    for (const entry of entries) {
      // Delete and reinsert the entry, so that the map stays ordered by version.
      state.entries.delete(entry.id);
      if (entry.body !== null) state.entries.set(entry.id, entry);
    }
    this.#owners.set(owner, state);
  }
}
