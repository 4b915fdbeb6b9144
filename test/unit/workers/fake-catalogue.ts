/** A catalogue of an engine, as its outbox reads it; tests write it. */

import type { CatalogueStats, CatalogueView } from '../../../src/catalogue/view.ts';
import type {
  CatalogueEntry,
  OwnerDelta,
  OwnerHead,
} from '../../../src/model/messages/catalogue-message.ts';

interface Log {
  readonly epoch: number;
  version: number;
  readonly entries: Map<string, CatalogueEntry>;
}

export class FakeCatalogue implements CatalogueView {
  readonly #logs = new Map<string, Log>();
  /** How often it was read. */
  reads = 0;

  constructor(resume: readonly OwnerDelta[] = []) {
    for (const { owner, epoch, to, entries } of resume) {
      const known = new Map(entries.map((entry) => [entry.id, entry]));
      this.#logs.set(owner, { epoch, version: to, entries: known });
    }
  }

  get self(): OwnerHead {
    return this.head('self') ?? { owner: 'self', epoch: 1, version: 0 };
  }

  /** A change of an owner: sets, or deletes without a body. */
  put(owner: string, id: string, body: Uint8Array | null, epoch = 1): void {
    const before = this.#logs.get(owner);
    const log = before?.epoch === epoch ? before : { epoch, version: 0, entries: new Map() };
    log.version += 1;
    log.entries.delete(id);
    log.entries.set(id, { id, version: log.version, time: 1, body });
    this.#logs.set(owner, log);
  }

  drop(owner: string): void {
    this.#logs.delete(owner);
  }

  heads(): Iterable<OwnerHead> {
    return [...this.#logs].map(([owner, { epoch, version }]) => ({ owner, epoch, version }));
  }

  head(owner: string): OwnerHead | undefined {
    const log = this.#logs.get(owner);
    return log && { owner, epoch: log.epoch, version: log.version };
  }

  since(
    owner: string,
    known: Pick<OwnerHead, 'epoch' | 'version'> | undefined,
  ): OwnerDelta | undefined {
    this.reads += 1;
    const log = this.#logs.get(owner);
    if (log === undefined) return { owner, epoch: 0, from: 0, to: 0, entries: [] };
    const { epoch, version: to } = log;
    if (known?.epoch === epoch && known.version === to) return undefined;
    const from = known?.epoch === epoch ? known.version : 0;
    const entries = [...log.entries.values()].filter(
      ({ version, body }) => version > from && (from > 0 || body !== null),
    );
    return { owner, epoch, from, to, entries };
  }

  /** What it is now, in a form to compare: the bodies by owner and id. */
  state(): ReadonlyMap<string, ReadonlyMap<string, string>> {
    const owners = [...this.#logs].map(([owner, { entries }]) => {
      const bodies = [...entries].flatMap(([id, { body }]) =>
        body === null ? [] : [[id, Buffer.from(body).toString()] as const],
      );
      return [owner, new Map(bodies.sort(byName))] as const;
    });
    return new Map(owners.sort(byName));
  }

  stats(): CatalogueStats {
    return {
      owners: this.#logs.size,
      services: 0,
      bytes: 0,
      tombstones: 0,
      peers: 0,
      packetsSent: 0,
      packetBytesSent: 0,
      pulls: 0,
      digests: 0,
      epochRaises: 0,
      gaps: 0,
      refused: 0,
    };
  }
}

/** What a replica holds, in the form of {@link FakeCatalogue.state}. */
export function stateOf(
  states: readonly OwnerDelta[],
): ReadonlyMap<string, ReadonlyMap<string, string>> {
  const owners = states.map(({ owner, entries }) => {
    const bodies = entries.map(
      ({ id, body }) => [id, Buffer.from(body ?? 'deleted').toString()] as const,
    );
    return [owner, new Map(bodies.sort(byName))] as const;
  });
  return new Map(owners.sort(byName));
}

export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

function byName(a: readonly [string, unknown], b: readonly [string, unknown]): number {
  return a[0] < b[0] ? -1 : 1;
}
