/**
 * Keeps the encryption keys equal in all processes that share a node. The keys have a version, which counts changes.
 *
 * A process can miss a change while it is blocked or still starting. If that process takes over the engine, its keys
 * are outdated. The process then copies the keys from any other process whose keys have a higher version.
 */

import { isDeepStrictEqual } from 'node:util';

import type { KeyringAccess } from '../../core/messaging/keyring.ts';
import { sameBytes } from '../../utils/bytes.ts';
import { reviewKeys } from './start-keys.ts';

export interface VersionedKeys {
  /** The encryption keys. The first is the primary key, which encrypts outgoing messages. */
  readonly keys: readonly Uint8Array[];
  readonly version: number;
  /** The keys that the node owes to the options of its processes. See {@link reviewKeys}. 0.17.0 does not send them. */
  readonly configured?: readonly Uint8Array[] | undefined;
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
    if (this.#isAdopting) return;
    const { version, configured } = this.#present;
    const kept = configured?.filter((key) => keys.some((other) => sameBytes(key, other)));
    this.#set({ keys, version: version + 1, configured: kept });
  }

  /** Takes the keys in the options of each process. Drops the spare keys that all have given up, and counts them. */
  follow(processes: readonly (readonly Uint8Array[])[]): number {
    const keyring = this.#keyring;
    if (keyring === undefined) return 0;
    const { keys, configured: before = [] } = this.#present;
    const { configured, dropped } = reviewKeys(keys, before, processes);
    for (const key of dropped) keyring.remove(key);
    if (!isDeepStrictEqual(configured, before)) this.#set({ ...this.#present, configured });
    return dropped.length;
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
