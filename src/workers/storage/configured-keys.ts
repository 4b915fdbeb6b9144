/** Follows which keys the configuration of a node without a keyring file has, and a restart would bring back. */

import { sameBytes } from '../../utils/bytes.ts';

/**
 * Returns those keys after a change has led to `keyring`. An operator puts a key into the configuration before it
 * becomes the primary key, and takes it out before its removal. A key that was only installed may be a mistake.
 */
export function configuredKeys(
  before: readonly Uint8Array[],
  keyring: readonly Uint8Array[],
): readonly Uint8Array[] {
  return keyring.filter((key, index) => index === 0 || before.some((one) => sameBytes(one, key)));
}
