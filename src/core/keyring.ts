/** Access to this node's keyring, and the result of key operations on all members. */

/**
 * The engine's access to this node's keyring. The driver implements this interface, and also writes the keyring file.
 * Each change is on disk when the call returns.
 */
export interface KeyringAccess {
  /** Adds a key. Like `use` and `remove`, it returns an error message, or `undefined` on success. */
  install(key: Uint8Array): string | undefined;
  /** Makes an installed key the primary key. The primary key encrypts everything that this node sends. */
  use(key: Uint8Array): string | undefined;
  /** Removes a key other than the primary. */
  remove(key: Uint8Array): string | undefined;
  /** The keys in base64, the primary first. */
  list(): readonly string[];
}

export type KeyOperation = 'install' | 'use' | 'remove' | 'list';

/** The result of a key operation on all members. */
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
   * For the operation `list`. `keys` counts the members that have each key installed. `primaryKeys` counts the members
   * that use each key as their primary key.
   */
  readonly keys: ReadonlyMap<string, number>;
  readonly primaryKeys: ReadonlyMap<string, number>;
  /** Live members that did not answer. */
  readonly silent: readonly string[];
  /** The members whose key list was truncated to fit the response. If there are any, the key counts may be too low. */
  readonly truncated: readonly string[];
}
