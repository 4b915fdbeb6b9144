/**
 * Derives encryption nonces from the seed, so that even encrypted bytes are the same in every run. Use this only in
 * simulations.
 */

import type { Random } from '../../utils/random.ts';
import { randomInteger } from '../../utils/random.ts';
import type { Security } from '../../wire/security.ts';

const nonceBytes = 12;

/** Returns an object with the `nonce` for encrypting the next packet. The object is empty if encryption is off. */
export function drawNonce(security: Security, random: Random): { readonly nonce?: Uint8Array } {
  if (security.keyring === undefined) return {};
  return { nonce: new Uint8Array(nonceBytes).map(() => randomInteger(random, 256)) };
}
