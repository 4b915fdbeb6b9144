/** The entries of a server, as they were last read, by node and by service. */

import { isDeepStrictEqual } from 'node:util';

import { nameKey } from '../model/service.ts';
import type { ServiceRecord } from '../model/service.ts';
import type { KnownService } from '../registry/catalogue-store.ts';
import type { Entries, Entry } from './backend.ts';

export interface Stored {
  readonly key: string;
  readonly entry: Entry;
  /** The same object as long as the record does not change. */
  readonly known: KnownService;
  /** Whether the server has lost the entry, so that it is only kept for a while. */
  readonly isHeld: boolean;
}

export class EntryStore {
  readonly #byKey = new Map<string, Stored>();
  readonly #byNode = new Map<string, Set<string>>();
  /** By {@link nameKey}: Consul answers for a service in every letter case. */
  readonly #byService = new Map<string, Set<string>>();
  /**
   * Which entries of registries of ours are kept for a while, and marked as held: those whose lease has run out
   * (`dead`), or those that are missing as well (`all`).
   */
  #holds: 'none' | 'dead' | 'all' = 'none';

  get size(): number {
    return this.#byKey.size;
  }

  get nodes(): ReadonlySet<string> {
    return new Set(this.#byNode.keys());
  }

  get all(): Iterable<Stored> {
    return this.#byKey.values();
  }

  get(key: string): Stored | undefined {
    return this.#byKey.get(key);
  }

  of(node: string): readonly Stored[] {
    return this.#listed(this.#byNode.get(node));
  }

  /** Stores all entries of a service, or of all services. Returns the nodes of which something changed. */
  replace(entries: Entries, service?: string): ReadonlySet<string> {
    const changed = new Set<string>();
    const before =
      service === undefined ? this.#byKey.keys() : (this.#byService.get(nameKey(service)) ?? []);
    for (const key of before) if (!entries.has(key)) this.#drop(key, changed);
    for (const [key, entry] of entries) this.#put(key, entry, changed);
    return changed;
  }

  /** Drops the entries of all other services. Returns the nodes of which something changed. */
  keepServices(names: ReadonlySet<string>): ReadonlySet<string> {
    const changed = new Set<string>();
    const kept = new Set(Array.from(names, nameKey));
    for (const [service, keys] of this.#byService) {
      if (!kept.has(service)) for (const key of keys) this.#drop(key, changed);
    }
    return changed;
  }

  set(key: string, entry: Entry | undefined): ReadonlySet<string> {
    const changed = new Set<string>();
    if (entry === undefined) this.#drop(key, changed);
    else this.#put(key, entry, changed);
    return changed;
  }

  /** Keeps entries from now on, until `dropHeld`. */
  hold(which: 'dead' | 'all'): void {
    if (this.#holds !== 'all') this.#holds = which;
  }

  /** Drops the entries that were held. */
  dropHeld(): ReadonlySet<string> {
    this.#holds = 'none';
    const changed = new Set<string>();
    for (const { key, isHeld } of this.#byKey.values()) if (isHeld) this.#drop(key, changed);
    return changed;
  }

  #put(key: string, entry: Entry, changed: Set<string>): void {
    const before = this.#byKey.get(key);
    if (before !== undefined && !entry.isAlive && this.#isKept(before, 'dead')) {
      if (before.isHeld) return;
      this.#byKey.set(key, { ...before, isHeld: true });
      changed.add(before.entry.node);
      return;
    }
    const known = knownOf(entry, before);
    this.#unlist(before);
    this.#byKey.set(key, { key, entry, known, isHeld: false });
    list(this.#byNode, entry.node, key);
    list(this.#byService, nameKey(entry.record.service), key);
    if (before !== undefined && before.known === known && isSame(before, entry)) return;
    changed.add(entry.node);
    if (before !== undefined) changed.add(before.entry.node);
  }

  #drop(key: string, changed: Set<string>): void {
    const stored = this.#byKey.get(key);
    if (stored === undefined) return;
    const { entry, isHeld } = stored;
    if (this.#isKept(stored, 'all')) {
      if (isHeld) return;
      this.#byKey.set(key, { ...stored, isHeld: true });
    } else {
      this.#unlist(stored);
      this.#byKey.delete(key);
    }
    changed.add(entry.node);
  }

  /** Only registries of ours are sure to renew and to register what they still offer. */
  #isKept({ entry }: Stored, least: 'dead' | 'all'): boolean {
    const isHolding = this.#holds === 'all' || this.#holds === least;
    return isHolding && entry.epoch > 0 && entry.isAlive;
  }

  #unlist(stored: Stored | undefined): void {
    if (stored === undefined) return;
    unlist(this.#byNode, stored.entry.node, stored.key);
    unlist(this.#byService, nameKey(stored.entry.record.service), stored.key);
  }

  #listed(keys: Iterable<string> = []): readonly Stored[] {
    return [...keys].flatMap((key) => this.#byKey.get(key) ?? []);
  }
}

function knownOf({ record, version, epoch }: Entry, before: Stored | undefined): KnownService {
  if (before !== undefined && isSameRecord(before.known.record, record)) return before.known;
  // A server may say the time of the last change by what is left, such as the checks that a service still has.
  const isLater = before === undefined || before.entry.epoch !== epoch;
  const least = isLater ? version : before.known.version + 1;
  return { id: record.id, version: Math.max(version, least), time: 0, record };
}

function isSameRecord(a: ServiceRecord, b: ServiceRecord): boolean {
  return isDeepStrictEqual(a, b);
}

function isSame({ entry: before, isHeld }: Stored, entry: Entry): boolean {
  return (
    !isHeld &&
    before.node === entry.node &&
    before.epoch === entry.epoch &&
    before.isAlive === entry.isAlive
  );
}

function list(index: Map<string, Set<string>>, name: string, key: string): void {
  const keys = index.get(name);
  if (keys === undefined) index.set(name, new Set([key]));
  else keys.add(key);
}

function unlist(index: Map<string, Set<string>>, name: string, key: string): void {
  const keys = index.get(name);
  keys?.delete(key);
  if (keys?.size === 0) index.delete(name);
}
