/** Opens the listening socket of the RPC port. */

import { createServer } from 'node:net';
import type { Server } from 'node:net';

import type { Address } from '../../../model/address.ts';
import { listen } from '../../../system/listen.ts';

/** @throws FolkmootError `ERR_BIND` */
export function listenOn(server: Server, { ip, port }: Address): Promise<void> {
  // For 0.0.0.0, listen on both IPv4 and IPv6, as Go does. Node.js does that if `host` is `undefined`.
  const host = ip === '0.0.0.0' ? undefined : ip;
  return listen('RPC', { ip, port }, server, () => server.listen({ host, port, exclusive: true }));
}

/**
 * Throws if an RPC server cannot listen at `address`. An agent calls this function before joining the cluster. Without
 * this test, the agent could join and then fail immediately, and all members would see that failure.
 *
 * @throws FolkmootError `ERR_BIND`
 */
export async function demandListenable(address: Address): Promise<void> {
  const server = createServer();
  await listenOn(server, address);
  await new Promise((resolve) => server.close(resolve));
}
