/** Converts a socket's bind error to a `FolkmootError` that names the address and suggests a remedy. */

import { formatAddress } from '../../model/addresses/address.ts';
import type { Address } from '../../model/addresses/address.ts';
import { errorCode, errorMessage } from '../../utils/error-message.ts';
import { FolkmootError } from '../../model/error.ts';
import { permissionRemedy } from '../permissions.ts';

const remedies: ReadonlyMap<string, string> = new Map([
  [
    'EADDRINUSE',
    'another process listens there, or an earlier node of this one (after a hot reload: keep the node in globalThis); choose another port, or 0 for a free one',
  ],
  ['EACCES', 'this user may not listen there; choose a port of 1024 or more'],
  ['EADDRNOTAVAIL', 'no interface of this host has that address; choose one that has'],
  ['EINVAL', 'that address cannot be listened on; choose one of this host'],
  ['EAFNOSUPPORT', 'this host does not speak that IP version; choose an address of the other'],
  ['ERR_ACCESS_DENIED', permissionRemedy],
]);

const linkLocalRemedy =
  'a link-local IPv6 address works only together with the name of an interface, which other members cannot be told; choose a global or a unique local one (fd00::/8), or an IPv4 address';

/** The system error code, such as `ECONNREFUSED`; `''` if there is none. */
export function systemCode(error: unknown): string {
  const code = errorCode(error);
  return typeof code === 'string' ? code : '';
}

/** Creates the `ERR_BIND` error for a failed `open`. The error's `details` are `{ address, reason }`. */
export function bindError(bind: Address, cause: unknown): FolkmootError {
  if (FolkmootError.is(cause)) return cause;
  const address = formatAddress(bind);
  const text = errorMessage(cause);
  const reason = systemCode(cause) || text;
  const remedy = /^fe[89ab].:/.test(bind.ip) ? linkLocalRemedy : remedies.get(reason);
  return new FolkmootError(
    'ERR_BIND',
    remedy === undefined
      ? `cannot listen on ${address}: ${text}`
      : `cannot listen on ${address} (${reason}): ${remedy}`,
    { address, reason },
    { cause },
  );
}
