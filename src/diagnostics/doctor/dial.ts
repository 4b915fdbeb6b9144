/** Tests whether a TCP connection can be made. */

import { connect } from 'node:net';

import { unmapIp } from '../../model/address.ts';
import type { Address } from '../../model/address.ts';

/** Opens a TCP connection, then closes it. Resolves to the error, or to `undefined` on success. Never rejects. */
export function dial({ ip, port }: Address, timeoutMs: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host: unmapIp(ip), port, timeout: timeoutMs });
    const end = (fault: string | undefined): void => {
      socket.destroy();
      resolve(fault);
    };
    socket.once('connect', () => end(undefined));
    socket.once('timeout', () => end(`no answer within ${timeoutMs} ms`));
    socket.once('error', (error: NodeJS.ErrnoException) => end(error.code ?? error.message));
  });
}
