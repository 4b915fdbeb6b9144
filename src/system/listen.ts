/** Opens the listening sockets of the RPC, HTTP and DNS ports. */

import { once } from 'node:events';
import type { EventEmitter } from 'node:events';

import { formatAddress } from '../model/address.ts';
import type { Address } from '../model/address.ts';
import { errorCode, errorMessage } from '../model/error-message.ts';
import { FolkmootError } from '../model/error.ts';

const remedies: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another process listens there; choose another port, or stop it',
  EADDRNOTAVAIL: 'this machine does not have that address',
  EACCES: 'not permitted; choose a port above 1023',
};

/**
 * Calls `start`, and waits until the socket is listening.
 *
 * @throws FolkmootError `ERR_BIND`, with a message that says what to change.
 */
export async function listen(
  protocol: 'RPC' | 'HTTP' | 'DNS',
  at: Address,
  socket: EventEmitter,
  start: () => unknown,
): Promise<void> {
  try {
    const listening = once(socket, 'listening');
    start();
    await listening;
  } catch (cause) {
    const address = formatAddress(at);
    const reason = errorCode(cause) ?? errorMessage(cause);
    const text = `Cannot listen for ${protocol} on ${address}: ${remedies[reason] ?? reason}`;
    throw new FolkmootError('ERR_BIND', text, { address, reason }, { cause });
  }
}
