/** This node's copy of the services of all members. It is built from the changes that the gossip engine reports. */

import type { CatalogueEntry, OwnerDelta } from '../../model/catalogue-message.ts';
import type { ServiceRecord } from '../../model/service.ts';

/** A service record, with the version number and the Lamport time of its last change. */
export interface KnownService {
  readonly id: string;
  readonly version: number;
  readonly time: number;
  readonly record: ServiceRecord;
}

/** All services of one member. `epoch` rises when the member restarts. `version` rises when a service changes. */
export interface OwnerPart {
  readonly epoch: number;
  readonly version: number;
  readonly services: ReadonlyMap<string, KnownService>;
  /** The ids of records that are corrupt or need a newer Folkmoot. Such records are counted, but not shown. */
  readonly unreadable: ReadonlySet<string>;
}

interface MutablePart {
  epoch: number;
  version: number;
  readonly services: Map<string, KnownService>;
  readonly unreadable: Set<string>;
}

/** Decodes a service record. Returns `undefined` if this release of Folkmoot cannot read the record. */
export type DecodeRecord = (id: string, body: Uint8Array) => ServiceRecord | undefined;

export class CatalogueStore {
  readonly #decode: DecodeRecord;
  readonly #onUnreadable: ((owner: string, id: string) => void) | undefined;
  readonly #parts = new Map<string, MutablePart>();
  #recordsUnreadable = 0;

  /** `onUnreadable` is called when a member's number of unreadable records rises above 0. */
  constructor(decode: DecodeRecord, onUnreadable?: (owner: string, id: string) => void) {
    this.#onUnreadable = onUnreadable;
    this.#decode = decode;
  }

  /** The total number of records that could not be decoded. */
  get recordsUnreadable(): number {
    return this.#recordsUnreadable;
  }

  get owners(): Iterable<string> {
    return this.#parts.keys();
  }

  part(owner: string): OwnerPart | undefined {
    return this.#parts.get(owner);
  }

  /** Applies changes from the engine. Returns the names of the members whose services have changed. */
  apply(deltas: readonly OwnerDelta[]): ReadonlySet<string> {
    const changed = new Set<string>();
    for (const delta of deltas) {
      const { owner } = delta;
      const hadUnreadable = (this.#parts.get(owner)?.unreadable.size ?? 0) > 0;
      if (!this.#take(delta)) continue;
      changed.add(owner);
      const [id] = this.#parts.get(owner)?.unreadable ?? [];
      if (id !== undefined && !hadUnreadable) this.#onUnreadable?.(owner, id);
    }
    return changed;
  }

  /**
   * Applies one delta, and returns whether anything changed. Skips duplicates, which the engine may send after a
   * restart. A delta with `from === 0` is the complete list of the member's services.
   * A delta with both `from === 0` and `epoch === 0` removes the member from the store.
   */
  #take(delta: OwnerDelta): boolean {
    const { owner, epoch, from, to } = delta;
    const part = this.#parts.get(owner);
    if (from === 0) {
      if (epoch === 0) return this.#parts.delete(owner);
      this.#replace(delta, part);
      return true;
    }
    if (part === undefined || epoch !== part.epoch || to <= part.version) return false;
    for (const entry of delta.entries) {
      if (entry.version > part.version) this.#put(part, entry);
    }
    part.version = to;
    return true;
  }

  /** Replaces all services of a member. Reuses the objects of unchanged services instead of decoding them again. */
  #replace({ owner, epoch, to, entries }: OwnerDelta, before: OwnerPart | undefined): void {
    const part: MutablePart = {
      epoch,
      version: to,
      services: new Map<string, KnownService>(),
      unreadable: new Set<string>(),
    };
    for (const entry of entries) {
      const known = before?.epoch === epoch ? before.services.get(entry.id) : undefined;
      if (known?.version === entry.version) part.services.set(entry.id, known);
      else this.#put(part, entry);
    }
    this.#parts.set(owner, part);
  }

  #put(part: MutablePart, { id, version, time, body }: CatalogueEntry): void {
    part.services.delete(id);
    part.unreadable.delete(id);
    if (body === null) return;
    const record = this.#decode(id, body);
    if (record !== undefined) {
      part.services.set(id, { id, version, time, record });
      return;
    }
    part.unreadable.add(id);
    this.#recordsUnreadable += 1;
  }
}
