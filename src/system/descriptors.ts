/** Detects when this process is running out of file descriptors. */

import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';

/**
 * The number of file descriptors that peers' connections may not take. The process needs them for files, its own
 * connections and a new thread. With none left, the event loop closes new connections before any listener is called.
 */
export const descriptorsKept = 16;

let openMax: number | undefined;

/**
 * Whether an accepted connection has one of the last file descriptors. The system assigns the lowest free
 * one, so a high number means that few are left.
 */
export function isAmongLast(socket: Socket): boolean {
  openMax ??= readOpenMax();
  return descriptorOf(socket) >= openMax - descriptorsKept;
}

/** The file descriptor of a socket; -1 if the system has none. */
function descriptorOf(socket: Socket): number {
  // Node.js has no public property for a socket's file descriptor.
  const { _handle: handle } = socket as { _handle?: { readonly fd?: number } | null };
  return handle?.fd ?? -1;
}

/** The limit of open files. Only Linux provides it in a file, so no descriptors are reserved on other systems. */
function readOpenMax(): number {
  try {
    const limits = readFileSync('/proc/self/limits', 'utf8');
    return Number(/^Max open files +(?<soft>\d+)/m.exec(limits)?.groups?.['soft'] ?? Infinity);
  } catch {
    return Infinity;
  }
}
