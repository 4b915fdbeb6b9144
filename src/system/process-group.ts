/** Starts and kills a child process together with the processes that it starts. */

import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';

export const isWindows = process.platform === 'win32';

/**
 * Options of `spawn` that make the child lead a process group. Windows has no such groups, and there
 * `detached` would open a console window.
 */
export const ownGroup = { detached: !isWindows, windowsHide: true } as const;

/** Sends a signal to a child that was started with {@link ownGroup}, and to its descendants. */
export function killGroup(child: ChildProcess, signal: NodeJS.Signals): void {
  if (child.pid === undefined) return;
  try {
    if (isWindows) killTree(child);
    else process.kill(-child.pid, signal);
  } catch {
    // No process is left in the group.
  }
}

/** Kills a process tree on Windows. There are no signals, so the processes end at once. */
function killTree(child: ChildProcess): void {
  // After the exit, the id may belong to another process.
  if (child.exitCode !== null || child.signalCode !== null) return;
  const args = ['/pid', String(child.pid), '/t', '/f'];
  const taskkill = spawn('taskkill', args, { stdio: 'ignore', windowsHide: true });
  // If `taskkill` is missing or fails, at least the child itself ends.
  for (const event of ['error', 'exit']) taskkill.once(event, () => child.kill());
}
