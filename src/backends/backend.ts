/**
 * What a server has to do so that a registry works on it. Everything that is the same for all servers is in
 * this folder: the view, staleness, reconnecting, renewing, and registering again.
 */

import type { CheckOutput, ServiceRecord } from '../model/service.ts';

/** An instance of a service, as it is written to a server and read from it. */
export interface Entry {
  /** Who offers it: the name of a registry, or what the server has instead for entries of others. */
  readonly node: string;
  /** Its address is never empty. */
  readonly record: ServiceRecord;
  /**
   * When the registry that wrote it was opened, in milliseconds since the Unix epoch. 0: something else than a
   * registry of ours wrote it.
   */
  readonly epoch: number;
  /** Orders the changes of one entry. */
  readonly version: number;
  /** Whether its process lives, by its lease, session or TTL. Leave out entries that vanish with their process. */
  readonly isAlive: boolean;
  /** How long it lasts without a renewal, if its owner says so. */
  readonly ttlMs?: number;
  /** What its checks said last, as far as the server knows. */
  readonly outputs: readonly CheckOutput[];
}

/** Entries by the server's own keys, each of which is unique on that server. */
export type Entries = ReadonlyMap<string, Entry>;

/** Takes what a backend reads. An entry that did not change may be reported again: that is no change. */
export interface Sink {
  /** Replaces all entries. */
  all(entries: Entries): void;
  /** Replaces all entries of one service. */
  service(name: string, entries: Entries): void;
  /** Names all services, and removes the entries of any other. */
  services(names: ReadonlySet<string>): void;
  /** Replaces one entry; `undefined` removes it. */
  entry(key: string, entry: Entry | undefined): void;
  /**
   * Everything has been read. To be called once in each call of `follow`; until then the view counts as stale
   * after a lost connection.
   */
  current(): void;
  /**
   * The server has lost what it knew although the connection stands. To be called before entries are reported
   * gone: they are then kept for a while, because their owners will register them again.
   */
  restarted(): void;
  /** Reports something of others that is passed over, because it cannot be read. */
  unreadable(key: string, reason: string): void;
}

/** What a registry wants its server to have. */
export interface Wanted extends Pick<Entry, 'node' | 'epoch'> {
  /** The entries that were put and have not changed since. */
  readonly entries: readonly Entry[];
  /** Whether the registry has a service with this id at this moment, written or not. */
  has(this: void, id: string): boolean;
}

/**
 * The connection to one server, or to one cluster of them. A method that rejects with `ERR_BACKEND` was refused;
 * any other error is one that may pass. After an error of `follow` or `renew`, the connection counts as lost: the
 * signal of all requests is aborted, and after a while both are called again. A `put` or `remove` that failed is
 * repeated at the next renewal, unless it was refused.
 */
export interface Backend {
  /** The name of the server's product, for messages. */
  readonly product: string;
  /** The longest time between two calls of `renew`, and of `audit`: a third of the lease or TTL. */
  readonly renewMs: number;
  /** The address by which others reach this machine, for services without one of their own. */
  ownAddress(signal: AbortSignal): Promise<string>;
  /**
   * Reads all entries, reports them, and follows their changes until the signal is aborted. Called again after
   * each loss; it may remember where it was, or read everything again.
   */
  follow(sink: Sink, signal: AbortSignal): Promise<void>;
  /** Writes an entry of this registry, or replaces it. It has to vanish, or be dead, when it is not renewed. */
  put(entry: Entry, signal: AbortSignal): Promise<void>;
  /** Deletes an entry of this registry or of a former one. It need not exist. */
  remove(entry: Entry, signal: AbortSignal): Promise<void>;
  /**
   * Renews the lease of these entries, which were put before. Returns those that the server no longer has, which
   * are then put again. Without entries, only checks that the server answers.
   */
  renew(entries: readonly Entry[], signal: AbortSignal): Promise<readonly Entry[]>;
  /**
   * Reads what the server has of this registry, in all layouts and whichever services are followed. Deletes what is
   * not wanted, and returns the entries that are missing or differ, which are then put again. Leaves alone what a
   * newer process of the same name has written. Runs beside `put` and `remove`.
   */
  audit(wanted: Wanted, signal: AbortSignal): Promise<readonly Entry[]>;
  /** Releases sockets and the lease. */
  close(): Promise<void>;
}
