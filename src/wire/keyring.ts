/** The encryption keys of a cluster. The first (primary) key encrypts. All keys are tried for decryption. */

import { randomFillSync } from 'node:crypto';

import { FolkmootError } from '../model/error.ts';

/** The key sizes of AES-128, AES-192 and AES-256, in bytes. */
const keySizes: ReadonlySet<number> = new Set([16, 24, 32]);
export const nonceBytes = 12;
/**
 * The number of nonces to generate in one call to the random generator. Generating many at once is faster, because the
 * overhead of one call equals the cost of 100 nonces.
 */
const noncesDrawn = 256;

/** The result of a keyring operation. `changed` is false if there was nothing to change. */
export type KeyringChange =
  | { readonly ok: true; readonly changed: boolean }
  | { readonly ok: false; readonly reason: 'bad-size' | 'not-installed' | 'is-primary' };

/** An ordered set of encryption keys. The first key is used to encrypt. Serf's keyring queries can change the set. */
export class Keyring {
  #keys: readonly Uint8Array[];
  readonly #nonces = new Uint8Array(noncesDrawn * nonceBytes);
  #nonceAt = 0;

  /**
   * The first key is the primary key. Duplicates are dropped.
   * @throws FolkmootError `ERR_OPTION` if `keys` is empty, or if a key is not 16, 24 or 32 bytes long.
   */
  constructor(keys: readonly Uint8Array[]) {
    if (keys.length === 0) throw badKeys('a keyring needs at least one key', 0);
    const bad = keys.find((key) => !keySizes.has(key.length));
    if (bad !== undefined) throw badKeys(`a key has ${bad.length} bytes`, bad.length);
    this.#keys = [];
    for (const key of keys) this.add(key);
  }

  /** The key that is used to encrypt outgoing messages. */
  get primary(): Uint8Array {
    return this.#keys[0] as Uint8Array;
  }

  /** All keys, the primary first. */
  get all(): readonly Uint8Array[] {
    return this.#keys;
  }

  /** Adds a key at the end of the list. */
  add(key: Uint8Array): KeyringChange {
    if (!keySizes.has(key.length)) return { ok: false, reason: 'bad-size' };
    if (this.#indexOf(key) >= 0) return { ok: true, changed: false };
    this.#keys = [...this.#keys, Uint8Array.from(key)];
    return { ok: true, changed: true };
  }

  /** Makes an installed key the primary key. */
  use(key: Uint8Array): KeyringChange {
    const index = this.#indexOf(key);
    if (index < 0) return { ok: false, reason: 'not-installed' };
    const installed = this.#keys[index] as Uint8Array;
    this.#keys = [installed, ...this.#keys.filter((other) => other !== installed)];
    return { ok: true, changed: index > 0 };
  }

  /** Removes a key. Fails for the primary key. Removing a key that is not installed counts as a success. */
  remove(key: Uint8Array): KeyringChange {
    const index = this.#indexOf(key);
    if (index < 0) return { ok: true, changed: false };
    if (index === 0) return { ok: false, reason: 'is-primary' };
    this.#keys = this.#keys.filter((_, other) => other !== index);
    return { ok: true, changed: true };
  }

  /** Returns a random 12-byte nonce, for one message only. Do not keep the array, because its memory is reused. */
  nonce(): Uint8Array {
    if (this.#nonceAt === 0) randomFillSync(this.#nonces);
    const start = this.#nonceAt;
    this.#nonceAt = (start + nonceBytes) % this.#nonces.length;
    return this.#nonces.subarray(start, start + nonceBytes);
  }

  #indexOf(key: Uint8Array): number {
    return this.#keys.findIndex(
      (other) => other.length === key.length && other.every((byte, at) => byte === key[at]),
    );
  }
}

function badKeys(text: string, bytes: number): FolkmootError {
  return new FolkmootError('ERR_OPTION', `${text}; keys have 16, 24 or 32 bytes`, {
    option: 'keys',
    value: bytes,
  });
}
