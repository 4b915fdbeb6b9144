/**
 * A copy of the services of all members, built from the changes that the engine reports. The registry keeps one with
 * decoded records. The engine's supervisor keeps one with the original bytes, from which a restarted engine resumes.
 */

import type { CatalogueEntry, OwnerDelta } from '../model/messages/catalogue-message.ts';

/** All services of one member. `epoch` rises when the member restarts. `version` rises when a service changes. */
export interface OwnerPart<Service> {
  readonly epoch: number;
  readonly version: number;
  readonly services: ReadonlyMap<string, Service>;
  /** The ids of records that are corrupt or need a newer Folkmoot. Such records are counted, but not shown. */
  readonly unreadable: ReadonlySet<string> | undefined;
}

interface MutablePart<Service> {
  epoch: number;
  version: number;
  readonly services: Map<string, Service>;
  /** Made on demand, because hardly any member needs one. */
  unreadable: Set<string> | undefined;
}

/** Turns an entry into what the replica keeps. Returns `undefined` if this release cannot read the entry's body. */
type Decode<Service> = (entry: CatalogueEntry, body: Uint8Array) => Service | undefined;

export class CatalogueReplica<Service extends Pick<CatalogueEntry, 'version'>> {
  readonly #decode: Decode<Service>;
  readonly #onUnreadable: ((owner: string, id: string) => void) | undefined;
  readonly #parts = new Map<string, MutablePart<Service>>();
  #recordsUnreadable = 0;

  /** `onUnreadable` is called when a member's number of unreadable records rises above 0. */
  constructor(decode: Decode<Service>, onUnreadable?: (owner: string, id: string) => void) {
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

  part(owner: string): OwnerPart<Service> | undefined {
    return this.#parts.get(owner);
  }

  /** Applies changes from the engine. Returns the names of the members whose services have changed. */
  apply(deltas: readonly OwnerDelta[]): ReadonlySet<string> {
    const changed = new Set<string>();
    for (const delta of deltas) {
      const { owner } = delta;
      const hadUnreadable = (this.#parts.get(owner)?.unreadable?.size ?? 0) > 0;
      if (!this.#take(delta)) continue;
      changed.add(owner);
      const [id] = this.#parts.get(owner)?.unreadable ?? [];
      if (id !== undefined && !hadUnreadable) this.#onUnreadable?.(owner, id);
    }
    return changed;
  }

  /** Raises the version of a member's services, without a change of them. */
  protected skipVersions(
    { owner, epoch }: Pick<OwnerDelta, 'owner' | 'epoch'>,
    count: number,
  ): void {
    const part = this.#parts.get(owner) ?? emptyPart(epoch, 0);
    part.version += count;
    this.#parts.set(owner, part);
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
  #replace(
    { owner, epoch, to, entries }: OwnerDelta,
    before: OwnerPart<Service> | undefined,
  ): void {
    const part = emptyPart<Service>(epoch, to);
    for (const entry of entries) {
      const known = before?.epoch === epoch ? before.services.get(entry.id) : undefined;
      if (known?.version === entry.version) part.services.set(entry.id, known);
      else this.#put(part, entry);
    }
    this.#parts.set(owner, part);
  }

  #put(part: MutablePart<Service>, entry: CatalogueEntry): void {
    const { id, body } = entry;
    // Delete and reinsert the service, so that the map stays ordered by version.
    part.services.delete(id);
    part.unreadable?.delete(id);
    if (body === null) return;
    const service = this.#decode(entry, body);
    if (service !== undefined) {
      part.services.set(id, service);
      return;
    }
    (part.unreadable ??= new Set()).add(id);
    this.#recordsUnreadable += 1;
  }
}

function emptyPart<Service>(epoch: number, version: number): MutablePart<Service> {
  return { epoch, version, services: new Map(), unreadable: undefined };
}
