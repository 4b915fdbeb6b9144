/** Gives a child process its own process group, so that the child and all its descendants can be killed together. */

import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';

export const isWindows = process.platform === 'win32';

/**
 * Options for `spawn` that give the child its own process group. Windows has no process groups, and `detached` would
 * open a console window there.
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

/** Kills a process tree on Windows. Windows has no signals, so the processes end immediately. */
function killTree(child: ChildProcess): void {
  // Do nothing if the child has exited. The system might have given the child's process id to another process.
  if (child.exitCode !== null || child.signalCode !== null) return;
  const args = ['/pid', String(child.pid), '/t', '/f'];
  const taskkill = spawn('taskkill', args, { stdio: 'ignore', windowsHide: true });
  // Also kill the child directly, in case `taskkill` is missing or fails.
  for (const event of ['error', 'exit']) taskkill.once(event, () => child.kill());
}
