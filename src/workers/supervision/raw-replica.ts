/** The encoded services of all members, including those that this release cannot read. A restarted engine resumes from them. */

import { binaryText, bytesOfBinary } from '../../utils/bytes.ts';
import { resumeVersionSkip } from '../../catalogue/order.ts';
import { CatalogueReplica } from '../../catalogue/replica.ts';
import type { OwnerPart } from '../../catalogue/replica.ts';
import type { CatalogueEntry, OwnerDelta } from '../../model/messages/catalogue-message.ts';

interface RawEntry extends Omit<CatalogueEntry, 'body'> {
  /** The record as {@link binaryText}. */
  readonly body: string;
}

export class RawReplica extends CatalogueReplica<RawEntry> {
  constructor() {
    super(({ id, version, time }, body) => ({ id, version, time, body: binaryText(body) }));
  }

  /** Returns one complete list of services for each member that offers services. */
  states(): readonly OwnerDelta[] {
    return Array.from(this.owners, (owner) => {
      const { epoch, version, services } = this.part(owner) as OwnerPart<RawEntry>;
      const entries = Array.from(services.values(), entryOf);
      return { owner, epoch, from: 0, to: version, entries };
    });
  }

  /**
   * Like {@link states}, but for a restarted engine. The crashed engine might have published a catalogue version that
   * the main thread never received. To avoid reusing that number, this method adds `resumeVersionSkip` to the version
   * of the local node (`own`).
   */
  statesForNextInstance(own: Pick<OwnerDelta, 'owner' | 'epoch'>): readonly OwnerDelta[] {
    this.skipVersions(own, resumeVersionSkip);
    return this.states();
  }
}

function entryOf(entry: RawEntry): CatalogueEntry {
  return { ...entry, body: bytesOfBinary(entry.body) };
}
