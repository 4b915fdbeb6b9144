/**
 * Keeps the encryption keys equal in all processes that share a node. The keys have a version, which counts changes.
 *
 * A process can miss a change while it is blocked or still starting. If that process takes over the engine, its keys
 * are outdated. The process then copies the keys from any other process whose keys have a higher version.
 */

import type { KeyringAccess } from '../../core/messaging/keyring.ts';

export interface VersionedKeys {
  /** The encryption keys. The first is the primary key, which encrypts outgoing messages. */
  readonly keys: readonly Uint8Array[];
  readonly version: number;
}

export class SharedKeys {
  readonly #keyring: KeyringAccess | undefined;
  readonly #announce: (keys: VersionedKeys) => void;
  #present: VersionedKeys;
  #isAdopting = false;

  /** Call {@link changed} after each change of `keyring`. If `keyring` is undefined, the keys never change. */
  constructor(
    first: VersionedKeys,
    keyring: KeyringAccess | undefined,
    announce: (keys: VersionedKeys) => void,
  ) {
    this.#present = first;
    this.#keyring = keyring;
    this.#announce = announce;
  }

  get present(): VersionedKeys {
    return this.#present;
  }

  changed(keys: readonly Uint8Array[]): void {
    if (!this.#isAdopting) this.#set({ keys, version: this.#present.version + 1 });
  }

  /** Replaces the keys with those in `theirs`, if `theirs` has a higher version. */
  adopt(theirs: VersionedKeys): void {
    const keyring = this.#keyring;
    const [primary] = theirs.keys;
    if (theirs.version <= this.#present.version || !keyring || !primary) return;
    const isRetained = (key: Uint8Array): boolean =>
      theirs.keys.some((other) => Buffer.compare(key, other) === 0);
    // Suppress announcements to other processes until all keys have been replaced.
    this.#isAdopting = true;
    for (const key of theirs.keys) keyring.install(key);
    keyring.use(primary);
    for (const key of this.#present.keys) if (!isRetained(key)) keyring.remove(key);
    this.#isAdopting = false;
    this.#set(theirs);
  }

  #set(keys: VersionedKeys): void {
    this.#present = keys;
    this.#announce(keys);
  }
}
