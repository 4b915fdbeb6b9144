/** Wraps a keyring and reports each change of its keys, so that a restarted engine can be given the current keys. */

import type { KeyringAccess } from '../core/keyring.ts';

/**
 * Calls `changed` after each attempt to change the keys, even if the attempt fails. An attempt can change the keys in
 * memory and then fail to save the keyring file.
 */
export function announcedKeyring(access: KeyringAccess, changed: () => void): KeyringAccess {
  const announced = (change: (key: Uint8Array) => string | undefined) => (key: Uint8Array) => {
    const failure = change(key);
    changed();
    return failure;
  };
  return {
    install: announced((key) => access.install(key)),
    use: announced((key) => access.use(key)),
    remove: announced((key) => access.remove(key)),
    list: () => access.list(),
  };
}
