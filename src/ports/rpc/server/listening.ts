/** Opens the listening socket of the RPC port. */

import type { Server } from 'node:net';

import type { Address } from '../../../model/address.ts';
import { listen } from '../../../system/listen.ts';

/** @throws FolkmootError `ERR_BIND` */
export function listenOn(server: Server, { ip, port }: Address): Promise<void> {
  // For 0.0.0.0, listen on both IPv4 and IPv6, as Go does. Node.js does that if `host` is `undefined`.
  const host = ip === '0.0.0.0' ? undefined : ip;
  return listen('RPC', { ip, port }, server, () => server.listen({ host, port, exclusive: true }));
}
