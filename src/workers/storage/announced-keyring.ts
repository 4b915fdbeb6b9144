/** Wraps a keyring and reports each key change, so that a restarted engine can get the current keys. */

import type { KeyringAccess } from '../../core/messaging/keyring.ts';

/**
 * Calls `changed` after each attempt to change the keys, even after a failure. If the keyring file could not be saved,
 * the keys in memory have still changed.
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
