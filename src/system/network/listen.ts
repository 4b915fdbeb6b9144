/**
 * Opens listening sockets. As in Go, `0.0.0.0` and `::` both stand for all addresses of the machine, whether it has
 * IPv4, IPv6 or both.
 */

import { once } from 'node:events';
import type { EventEmitter } from 'node:events';
import { readFileSync } from 'node:fs';

import { formatAddress } from '../../model/addresses/address.ts';
import type { Address } from '../../model/addresses/address.ts';
import { errorCode, errorMessage } from '../../utils/error-message.ts';
import { FolkmootError } from '../../model/error.ts';

const remedies: Readonly<Record<string, string>> = {
  EADDRINUSE: 'another process listens there; choose another port, or stop it',
  EADDRNOTAVAIL: 'this machine does not have that address',
  EACCES: 'not permitted; choose a port above 1023',
  EAFNOSUPPORT: 'this machine does not have that IP version',
};

/** The `host` for `server.listen`. Without a host, Node.js listens on both IP versions, or on IPv4 if it lacks IPv6. */
export function tcpHost(ip: string): string | undefined {
  return ip === '0.0.0.0' || ip === '::' ? undefined : ip;
}

/**
 * Calls `open` with the `host` for `server.listen`. If another program has the port for IPv6, `0.0.0.0` still takes it
 * for IPv4.
 */
export async function onBothVersions(
  ip: string,
  open: (host: string | undefined) => Promise<void>,
): Promise<void> {
  try {
    await open(tcpHost(ip));
  } catch (error) {
    if (ip !== '0.0.0.0' || errorCode((error as Error).cause) !== 'EADDRINUSE') throw error;
    await open(ip);
  }
}

/** Whether a UDP socket on `::` also receives IPv4. With Linux's `net.ipv6.bindv6only` it does not, whatever it asks for. */
export function hasDualStackUdp(): boolean {
  try {
    return readFileSync('/proc/sys/net/ipv6/bindv6only', 'utf8').trim() === '0';
  } catch {
    return true;
  }
}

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
