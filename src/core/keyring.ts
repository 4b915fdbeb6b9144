/** Access to this node's keyring, and the result of key operations on all members. */

/**
 * The keyring of this node, as the engine may change it. Implemented by the driver, which also
 * writes the keyring file; each change is on disk when the call returns.
 */
export interface KeyringAccess {
  /** Adds a key. Like `use` and `remove`, it returns an error message, or `undefined` on success. */
  install(key: Uint8Array): string | undefined;
  /** Makes an installed key the primary one, which encrypts what this node sends. */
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
  /** The message of each member that sent one. It says why the operation failed, or that the key list is truncated. */
  readonly messages: ReadonlyMap<string, string>;
  /**
   * For `list`: the number of members that have each key installed, and the number that use it as their primary key.
   */
  readonly keys: ReadonlyMap<string, number>;
  readonly primaryKeys: ReadonlyMap<string, number>;
  /** Live members that did not answer. */
  readonly silent: readonly string[];
  /**
   * Members whose key list was truncated to fit into a response: the counts are then only lower
   * bounds.
   */
  readonly truncated: readonly string[];
}
