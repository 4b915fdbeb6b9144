/** Wraps a keyring to report changes, because a restarted engine has to continue with the current keys. */

import type { KeyringAccess } from '../core/keyring.ts';

/**
 * Calls `changed` after each attempt to change the keys. This includes failed attempts, because the keys in memory may
 * have changed even if the file could not be written.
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
