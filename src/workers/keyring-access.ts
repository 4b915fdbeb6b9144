/** Applies Serf's keyring queries to a node's keyring. If the node has a keyring file, each change is saved there. */

import type { KeyringAccess } from '../core/keyring.ts';
import { errorMessage } from '../model/error-message.ts';
import type { Keyring, KeyringChange } from '../wire/keyring.ts';
import { saveKeyringFile } from './keyring-file.ts';

/** The error messages for keyring queries. They match Serf's wording, because operators might search for that text. */
const reasons = {
  'bad-size': 'key size must be 16, 24 or 32 bytes',
  'not-installed': 'requested key is not in the keyring',
  'is-primary': 'removing the primary key is not allowed',
} as const;

/**
 * Returns the operations that read and change a keyring. If `path` is given, each change is saved to that file.
 *
 * If saving fails, the operation returns the error. As in Serf, the change is not undone, because other members might
 * already be using the key.
 */
export function keyringAccess(keyring: Keyring, path?: string): KeyringAccess {
  const changed = (change: KeyringChange): string | undefined => {
    if (!change.ok) return reasons[change.reason];
    return path === undefined ? undefined : failureOfSaving(path, keyring.all);
  };
  return {
    install: (key) => changed(keyring.add(key)),
    use: (key) => changed(keyring.use(key)),
    remove: (key) => changed(keyring.remove(key)),
    list: () => keyring.all.map((key) => Buffer.from(key).toString('base64')),
  };
}

function failureOfSaving(path: string, keys: readonly Uint8Array[]): string | undefined {
  try {
    saveKeyringFile(path, keys);
    return undefined;
  } catch (error) {
    return errorMessage(error);
  }
}
