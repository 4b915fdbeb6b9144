/** Detects when this process is running out of file descriptors. */

import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';

import { errorCode } from '../../utils/error-message.ts';

/**
 * The number of file descriptors that incoming connections must leave free. The process needs this reserve to open
 * files, make outgoing connections and start a thread. If the process ran out of descriptors, Node.js would silently
 * close new connections.
 */
export const descriptorsReserved = 16;

let openMax: number | undefined;

/** The number of files that this process may open, or `Infinity` if that is unknown. */
export function descriptorsMax(): number {
  openMax ??= readOpenMax();
  return openMax ?? Infinity;
}

/**
 * Says what a server lacks to keep a new connection, or returns `undefined` if it can keep it. `isFull` says whether
 * the server has reached its own limit.
 */
export function lackFor(socket: Socket, isFull: boolean): Lack | undefined {
  if (isFull) return 'connections';
  return isAmongLast(socket) ? 'descriptors' : undefined;
}

/** Why a connection was refused: a limit on connections was reached, or no file descriptor was free. */
export type Lack = 'connections' | 'descriptors';

/**
 * Whether a socket uses one of the last `descriptorsReserved` file descriptors that the process may open.
 * The system always assigns the lowest free descriptor, so a high descriptor means that few are left.
 */
export function isAmongLast(socket: Socket): boolean {
  return descriptorOf(socket) >= descriptorsMax() - descriptorsReserved;
}

/** The file descriptor of a socket, or -1 on systems where sockets have no descriptor. */
function descriptorOf(socket: Socket): number {
  // Node.js has no public property for a socket's file descriptor.
  const { _handle: handle } = socket as { _handle?: { readonly fd?: number } | null };
  return handle?.fd ?? -1;
}

/** Reads the limit on open files from Linux's /proc. On other systems, returns `Infinity` (no limit). */
function readOpenMax(): number | undefined {
  try {
    const limits = readFileSync('/proc/self/limits', 'utf8');
    return Number(/^Max open files +(?<soft>\d+)/m.exec(limits)?.groups?.['soft'] ?? Infinity);
  } catch (error) {
    // Without a free descriptor, the limit cannot be read now. Try again at the next call.
    return errorCode(error) === 'EMFILE' ? undefined : Infinity;
  }
}
