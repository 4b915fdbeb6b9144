/**
 * A mark beside the socket that says that processes still share the node, although none is its primary now. A new
 * process then leaves the takeover to them: it knows neither the members nor the services, and other members would
 * see the node restart.
 */

import { existsSync, mkdirSync, rmdirSync } from 'node:fs';

/** The longest that a new process waits for a takeover; those that left the mark may have died. */
export const takeoverMsMax = 5_000;

/** A folder, because making one never follows a link or replaces a file. */
function markOf(socketPath: string): string {
  return `${socketPath}.takeover`;
}

export function isTakeoverMarked(socketPath: string): boolean {
  return existsSync(markOf(socketPath));
}

export function markTakeover(socketPath: string, isOn: boolean): void {
  try {
    if (isOn) mkdirSync(markOf(socketPath), 0o700);
    else rmdirSync(markOf(socketPath));
  } catch {
    // Another process has done it already.
  }
}
