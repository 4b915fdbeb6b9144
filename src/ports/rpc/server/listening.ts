/** Opens the listening socket of the RPC port. */

import { createServer } from 'node:net';
import type { Server } from 'node:net';

import type { Address } from '../../../model/address.ts';
import { listen } from '../../../system/listen.ts';

/** @throws FolkmootError `ERR_BIND` */
export function listenOn(server: Server, { ip, port }: Address): Promise<void> {
  // Without a host, Node.js listens on both address families, as Go does for 0.0.0.0.
  const host = ip === '0.0.0.0' ? undefined : ip;
  return listen('RPC', { ip, port }, server, () => server.listen({ host, port, exclusive: true }));
}

/**
 * Throws unless an RPC server can listen at `address`. An agent calls this before it joins the cluster. Otherwise, each
 * failed start would look to other members like a join followed by a failure.
 *
 * @throws FolkmootError `ERR_BIND`
 */
export async function demandListenable(address: Address): Promise<void> {
  const server = createServer();
  await listenOn(server, address);
  await new Promise((resolve) => server.close(resolve));
}
