/**
 * Locks an open file or folder with flock(2). The kernel releases such a lock when its descriptor is closed, so even
 * `kill -9` leaves nothing behind. The lock also holds between containers that share a volume.
 */

import { spawn, spawnSync } from 'node:child_process';
import type { SpawnOptions } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';

/** `taken`: another process, or another node of this process, has the lock. `unavailable`: locks do not work here. */
export type LockOutcome = 'locked' | 'taken' | 'unavailable';

/** Maximum time to wait for a lock. The previous owner might be closing its files just now. */
export const lockWaitMsMax = 2_000;

const againMs = 100;

/** Takes an exclusive lock, which lasts until `descriptor` is closed. Never rejects. */
export async function lockFile(
  descriptor: number,
  waitMs = lockWaitMsMax,
  attempt: (descriptor: number) => LockOutcome | Promise<LockOutcome> = tryLock,
): Promise<LockOutcome> {
  const givenUpAt = performance.now() + waitMs;
  for (;;) {
    const outcome = await Promise.try(attempt, descriptor).catch(() => 'unavailable' as const);
    if (outcome !== 'taken' || performance.now() >= givenUpAt) return outcome;
    await pause(againMs);
  }
}

/**
 * Node.js has no binding for flock(2), so this function lends the descriptor to the program `flock` of util-linux or
 * BusyBox. A lock belongs to the open file and not to a process, so it outlives that program.
 */
async function tryLock(descriptor: number): Promise<LockOutcome> {
  const child = spawn('flock', ['-n', '3'], spawnOptionsOf(descriptor));
  const [[code], complaint] = await Promise.all([
    once(child, 'close') as Promise<readonly unknown[]>,
    child.stderr ? text(child.stderr) : '',
  ]);
  return outcomeOf(code, complaint);
}

/** Blocks for a few milliseconds. It is for code that the simulator runs, whose time would not wait for a child process. */
export function tryLockSync(descriptor: number): LockOutcome {
  const { status, stderr } = spawnSync('flock', ['-n', '3'], spawnOptionsOf(descriptor));
  return outcomeOf(status, String(stderr));
}

function spawnOptionsOf(descriptor: number): SpawnOptions {
  return {
    stdio: ['ignore', 'ignore', 'pipe', descriptor],
    env: { PATH: ['/usr/bin', '/bin', process.env['PATH']].filter(Boolean).join(':') },
  };
}

function outcomeOf(code: unknown, complaint: string): LockOutcome {
  if (code === 0) return 'locked';
  // BusyBox exits with 1 after any error, but is silent only if the lock is taken.
  return code === 1 && complaint === '' ? 'taken' : 'unavailable';
}
