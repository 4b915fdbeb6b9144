/** Listens for RPC clients. An error contains a remedy. */

import { createServer } from 'node:net';
import type { Server } from 'node:net';

import { formatAddress } from '../../../model/address.ts';
import type { Address } from '../../../model/address.ts';
import { FolkmootError } from '../../../model/error.ts';

/** @throws FolkmootError `ERR_BIND` */
export function listenOn(server: Server, { ip, port }: Address): Promise<void> {
  return new Promise((resolve, reject) => {
    const onError = (cause: NodeJS.ErrnoException): void => {
      const address = formatAddress({ ip, port });
      const reason = cause.code ?? cause.message;
      const text = `Cannot listen for RPC on ${address}: ${remedies[reason] ?? reason}`;
      reject(new FolkmootError('ERR_BIND', text, { address, reason }, { cause }));
    };
    server.once('error', onError);
    // Without a host, Node.js listens on both address families if they exist, as Go does for
    // 0.0.0.0.
    const host = ip === '0.0.0.0' ? undefined : ip;
    server.listen({ host, port, exclusive: true }, () => {
      server.off('error', onError);
      resolve();
    });
  });
}

/**
 * Checks that an RPC server can listen at an address. This is done before a node joins its cluster:
 * otherwise each failed start would appear there as a join and a failure.
 *
 * @throws FolkmootError `ERR_BIND`
 */
export async function demandListenable(address: Address): Promise<void> {
  const server = createServer();
  await listenOn(server, address);
  await new Promise((resolve) => server.close(resolve));
}

const remedies: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another process listens there; choose another port, or stop it',
  EADDRNOTAVAIL: 'this machine does not have that address',
  EACCES: 'not permitted; choose a port above 1023',
};
