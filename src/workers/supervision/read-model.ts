/** The main thread's copy of the engine's state, from which a restarted engine resumes. */

import type { Checkpoint, Clocks } from '../../core/options.ts';
import { evolve } from '../../model/evolve.ts';
import type { Members } from '../../model/evolve.ts';
import type { OwnerDelta } from '../../model/catalogue-message.ts';
import type { Member } from '../../model/member.ts';
import { CatalogueReplica } from './catalogue-replica.ts';
import type { Batch } from '../channel/port-protocol.ts';

export class ReadModel {
  #members: Members = new Map();
  #clocks: Clocks | undefined;
  #catalogue: CatalogueReplica | undefined;

  apply(batch: Batch): void {
    if (batch.checkpoint !== undefined) {
      this.#members = new Map(batch.checkpoint.members.map((member) => [member.name, member]));
    }
    for (const fact of batch.facts) evolve(this.#members, fact);
    this.#clocks = batch.clocks;
    const deltas = batch.registry?.catalogue ?? [];
    if (deltas.length === 0) return;
    this.#catalogue ??= new CatalogueReplica();
    this.#catalogue.apply(deltas);
  }

  /** The members by name. A member change modifies this `Map` in place. A checkpoint replaces the whole `Map`. */
  get members(): ReadonlyMap<string, Member> {
    return this.#members;
  }

  member(name: string): Member | undefined {
    return this.#members.get(name);
  }

  /** The state from which a restarted engine resumes. `undefined` until the first engine has sent its state. */
  checkpoint(): Checkpoint | undefined {
    return this.#clocks && { members: [...this.#members.values()], ...this.#clocks };
  }

  /** Returns the complete service catalogue, for a restarted engine. `own` identifies the local node. */
  catalogueForNextInstance(own: Pick<OwnerDelta, 'owner' | 'epoch'>): readonly OwnerDelta[] {
    this.#catalogue ??= new CatalogueReplica();
    return this.#catalogue.statesForNextInstance(own);
  }
}
