/**
 * The interface that Folkmoot implements for each kind of server (Consul, etcd, ZooKeeper). This folder also holds the
 * logic that all backends share. That logic caches the server's entries, reconnects, renews leases, and registers lost
 * services again.
 */

import type { CheckOutput, ServiceRecord } from '../model/services/service.ts';

/** A service instance in the form that is written to a server and read from it. */
export interface Entry {
  /**
   * The node name. Folkmoot writes its `name` option here. An entry from other software has the node name that the
   * server reports. If the server reports none, the instance's address serves as the node name.
   */
  readonly node: string;
  /** The service record. Its address is never empty. */
  readonly record: ServiceRecord;
  /**
   * The start time of the registry that wrote this entry, in milliseconds since the Unix epoch. The value is 0 if the
   * entry comes from software other than Folkmoot.
   */
  readonly epoch: number;
  /** The version of this entry. A later change normally has a higher version. */
  readonly version: number;
  /**
   * Whether the process that wrote the entry is alive, according to its lease, session or TTL. Always true if the
   * server deletes the entries of dead processes.
   */
  readonly isAlive: boolean;
  /** How long the entry lasts without a renewal; `undefined` if the writer of the entry stored no TTL. */
  readonly ttlMs?: number;
  /** The latest health check outputs that the server has for this instance. */
  readonly outputs: readonly CheckOutput[];
}

/** Entries by their unique key on the server. */
export type Entries = ReadonlyMap<string, Entry>;

/** Receives the service entries that a backend reads from its server. Reporting an unchanged entry has no effect. */
export interface Sink {
  /** Replaces all entries. */
  all(entries: Entries): void;
  /** Replaces all entries of one service. */
  service(name: string, entries: Entries): void;
  /** Reports the names of all existing services. Entries of services that are not in `names` are removed. */
  services(names: ReadonlySet<string>): void;
  /** Replaces one entry; `undefined` removes it. */
  entry(key: string, entry: Entry | undefined): void;
  /**
   * Reports that the backend has read all entries. Call this method once in each run of `Backend.follow`. After a lost
   * connection, the registry treats its cached entries as stale until this method is called.
   */
  current(): void;
  /**
   * Reports that the server has lost its data while the connection stayed open. Call this method before you report any
   * entry as missing. The registry then keeps missing entries for a while, so that their owners can register them
   * again.
   */
  restarted(): void;
  /** Reports that the backend has skipped an entry that it cannot read. */
  unreadable(key: string, reason: string): void;
  /** Logs a problem that does not end the connection. */
  warn(text: string, reason: string): void;
}

/** Hears about single requests. One call of a backend can take several. */
export interface RequestListener {
  /** The server has answered, so it does not hang. */
  answered(): void;
  /** An attempt has failed, and the client may make another. */
  failed(error: unknown): void;
}

/** The entries that a registry has registered, and therefore expects to find on its server. */
export interface Wanted extends Pick<Entry, 'node' | 'epoch'> {
  /** The entries whose latest state has been written to the server with `put`. */
  readonly entries: readonly Entry[];
  /** Whether the registry currently has a service with this id, even if it is not written yet. */
  has(this: void, id: string): boolean;
}

/**
 * The connection to one server or one cluster of servers.
 *
 * A method rejects with `ERR_BACKEND` if the server refuses the request. Any other error is temporary.
 *
 * If `follow` ends after it has worked for a while, it is called again at once. If that fails too, or if `renew` fails,
 * the connection counts as lost. All requests are then aborted, and both methods are called again after a delay. If `put` or `remove` fails temporarily, that call is retried at the next renewal.
 */
export interface Backend {
  /** The name of the server software, such as `Consul`, for use in messages. */
  readonly product: string;
  /**
   * Maximum interval between two calls of `renew`, in milliseconds. The value is a third of the TTL. The registry also
   * waits this long between two calls of `audit`.
   */
  readonly renewMs: number;
  /** Whether other live processes share this registry's name. If so, the registry must not delete their entries. */
  readonly isNameShared?: boolean;
  listen?(listener: RequestListener): void;
  /** Returns this machine's address. Services that have no address of their own use this address. */
  ownAddress(signal: AbortSignal): Promise<string>;
  /** Whether `ownAddress` had to guess, because the server runs on this machine and names no address. */
  readonly hasGuessedAddress?: boolean;
  /**
   * Reads all entries, reports them to `sink`, and then reports changes until the signal is aborted. It must reject if
   * changes no longer arrive, even if the connection stays open.
   */
  follow(sink: Sink, signal: AbortSignal): Promise<void>;
  /** Creates or replaces an entry of this registry. If renewals stop, the entry must expire or be marked as dead. */
  put(entry: Entry, signal: AbortSignal): Promise<void>;
  /** Deletes an entry written by this registry or by an earlier process. A missing entry is not an error. */
  remove(entry: Entry, signal: AbortSignal): Promise<void>;
  /**
   * Renews the lease of entries that were written before. Returns the entries that the server has lost, so that the
   * caller writes them again. Without `requireLeader`, this method must reach the server even if `entries` is empty.
   */
  renew(entries: readonly Entry[], signal: AbortSignal): Promise<readonly Entry[]>;
  /**
   * Rejects if the cluster of servers has no leader. The connection then counts as lost. Only a backend whose renewals
   * and writes succeed without a leader, such as a Consul agent, needs this method. It is called after each renewal.
   */
  requireLeader?(signal: AbortSignal): Promise<void>;
  /**
   * Repairs this registry's entries on the server. Deletes the entries that are not in `wanted`. Returns the missing or
   * wrong entries, so that the caller writes them again. Ignores entries from a newer process with the same name.
   *
   * If the server stores an entry in several formats, this method checks every format. It also checks services that the
   * `services` option excludes. This method may run concurrently with `put` and `remove`.
   */
  audit(wanted: Wanted, signal: AbortSignal): Promise<readonly Entry[]>;
  /** Releases sockets and the lease. */
  close(): Promise<void>;
}
