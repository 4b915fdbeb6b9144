/** The types for managing encryption keys, on this node and across the cluster. */

/**
 * What a keyring with a file returns after a change. The engine then does not answer the query itself. It emits the
 * query, and the I/O layer responds when the change is on disk.
 */
export const keysBeingSaved = 'the keyring file is being written';

/**
 * The engine's access to this node's keyring. The driver (the I/O layer) implements this interface, and also writes the
 * keyring file.
 */
export interface KeyringAccess {
  /** Adds a key. Like `use` and `remove`, it returns an error message, {@link keysBeingSaved}, or `undefined`. */
  install(key: Uint8Array): string | undefined;
  /** Makes an installed key the primary key. The primary key encrypts everything that this node sends. */
  use(key: Uint8Array): string | undefined;
  /** Removes a key. The primary key cannot be removed. */
  remove(key: Uint8Array): string | undefined;
  /** Returns the installed keys in base64, with the primary key first. */
  list(): readonly string[];
  /** Whether the node was started with the key that has this SHA-256 hash. `undefined` if the node stores its keys. */
  wasStartedWith(fingerprint: Uint8Array): boolean | undefined;
}

/** What a request does with the keyrings of a cluster. */
export type KeyOperation = 'install' | 'use' | 'remove' | 'list';

/** The combined result of a key operation that was sent to all members. */
export interface KeyReport {
  readonly kind: 'keys';
  readonly operation: KeyOperation;
  /** How many live members were asked, how many answered, and how many refused or failed. */
  readonly nodes: number;
  readonly responses: number;
  readonly errors: number;
  /** The text in each member's response, if any. It says why the operation failed, or that the list is truncated. */
  readonly messages: ReadonlyMap<string, string>;
  /**
   * The result of the operation `list`. `keys` maps each key to the number of members that have it installed.
   * `primaryKeys` maps each key to the number of members that use it as their primary key.
   */
  readonly keys: ReadonlyMap<string, number>;
  readonly primaryKeys: ReadonlyMap<string, number>;
  /**
   * Only in a list that was asked about a `key`: whether each member was started with that key. It leaves out the
   * members that have a keyring file, and those that do not tell, such as Serf agents.
   */
  readonly startedWith?: ReadonlyMap<string, boolean>;
  /** Live members that did not answer. */
  readonly silent: readonly string[];
  /** The members whose key list was truncated to fit the response. The key counts might then be too low. */
  readonly truncated: readonly string[];
}
