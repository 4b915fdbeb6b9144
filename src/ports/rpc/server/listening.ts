/** Opens the listening socket of the RPC port. */

import type { Server } from 'node:net';

import type { Address } from '../../../model/address.ts';
import { listen, tcpHost } from '../../../system/listen.ts';

/** @throws FolkmootError `ERR_BIND` */
export function listenOn(server: Server, { ip, port }: Address): Promise<void> {
  const host = tcpHost(ip);
  return listen('RPC', { ip, port }, server, () => server.listen({ host, port, exclusive: true }));
}
