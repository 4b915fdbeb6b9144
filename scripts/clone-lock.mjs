/**
 * Lets only one command at a time install or build in this clone. It uses no package, because none may be installed yet.
 *
 * A command writes a claim, a file that is named after its process id. It has the lock if it then finds no other live
 * claim. So nobody needs to take over the claim of an interrupted command, which two could try at once.
 */

import { existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { root } from './run.mjs';

const folder = join(root, '.cache', 'lock');
const ownClaim = join(folder, String(process.pid));

/** Names the holder for its child processes, which must not wait for it: `npm ci` runs the build. */
const holderVariable = 'CLONE_LOCK_HOLDER';

/** A claim expires if it is not renewed, because another process may have got the id of an interrupted one. */
const claimMsMax = 30_000;

/** This runs in a thread, because the main thread is blocked while npm or the compiler runs. */
const renewal = `const { workerData } = require('node:worker_threads');
  setInterval(() => require('node:fs').utimes(workerData, new Date(), new Date(), () => {}), 1000);`;

let isHeld = false;

/** Whether another command has the lock. */
export function isLocked() {
  return otherHolder() !== undefined;
}

/** Waits for the lock, and returns a function that releases it. */
export function lock() {
  if (isHeld) return () => undefined;
  claim();
  isHeld = true;
  const parent = process.env[holderVariable];
  process.env[holderVariable] = parent ?? String(process.pid);
  const renewer = new Worker(renewal, { eval: true, workerData: ownClaim, execArgv: [], env: {} });
  renewer.unref();
  return () => {
    isHeld = false;
    if (parent === undefined) Reflect.deleteProperty(process.env, holderVariable);
    void renewer.terminate();
    rmSync(ownClaim, { force: true });
  };
}

function claim() {
  mkdirSync(folder, { recursive: true });
  for (let hasSaid = false; ;) {
    const holder = otherHolder();
    if (holder === undefined) {
      writeFileSync(ownClaim, '');
      if (otherHolder() === undefined) return;
      rmSync(ownClaim);
    } else if (!hasSaid) {
      console.error(`Waiting for process ${holder}, which installs or builds in this folder …`);
      hasSaid = true;
    }
    // The pause is random, so that two commands that have met do not meet again.
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100 + 100 * Math.random());
  }
}

function otherHolder() {
  const own = new Set([String(process.pid), process.env[holderVariable]]);
  const claims = existsSync(folder) ? readdirSync(folder) : [];
  return claims.find((pid) => !own.has(pid) && isLive(pid));
}

function isLive(pid) {
  try {
    const ageMs = Math.abs(Date.now() - statSync(join(folder, pid)).mtimeMs);
    return ageMs < claimMsMax && process.kill(Number(pid), 0);
  } catch (error) {
    return error.code === 'EPERM'; // The process belongs to another user.
  }
}
