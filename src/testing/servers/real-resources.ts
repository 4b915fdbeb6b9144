/** Notices what simulated processes start in the real world. */

import { createHook } from 'node:async_hooks';

import { microtasksDone } from './microtasks-done.ts';
import type { PoolWork } from './pool-work.ts';
import { warnOfRealTimer } from './real-timer-warning.ts';
import { currentProcess, outsideProcesses } from './virtual-process.ts';

const fileRequests = new Set(['FSREQCALLBACK', 'FSREQPROMISE', 'FILEHANDLECLOSEREQ']);
/** Matches `SCRYPTREQUEST`, `SIGNREQUEST` and so on. */
const cryptoJob = /^(?!HTTP)[A-Z\d]+REQUEST$/;

/** The resources that have work in the thread pool, by their asynchronous id. */
const pending = new Map<number, PoolWork>();

/** Newer versions of Node.js know `trackPromises`. In the others, the hook slows down every promise. */
const callbacks = { init: created, before: ended, trackPromises: false };
// Bun has no such hooks.
const hook = process.versions['bun'] === undefined ? createHook(callbacks) : undefined;

export function watchRealResources(): void {
  hook?.enable();
}

export function forgetRealResources(): void {
  hook?.disable();
  for (const id of pending.keys()) ended(id);
}

function created(id: number, type: string, _trigger: number, resource: object): void {
  if (type === 'PROMISE' || type === 'TickObject') return;
  const work = currentProcess()?.world.poolWork;
  if (work === undefined) return;
  if (type === 'Immediate' && work.isAwaited) waitOneTurn(work);
  if (type === 'Timeout' || type === 'Immediate') warnOfRealTimer(created);
  else if (fileRequests.has(type) && (work.isAwaited || !isOfLogger())) began(id, work);
  else if (type === 'ZLIB') watchMethod(resource, 'write', () => began(id, work));
  else if (cryptoJob.test(type)) watchMethod(resource, 'run', () => began(id, work));
}

/** pino writes even to standard output in the thread pool. No server waits for that, so the run stays repeatable. */
function isOfLogger(): boolean {
  return String(new Error('stack').stack).includes('sonic-boom');
}

/**
 * Node's own code for HTTP/2 goes on in real immediates. This does not wait for the immediate's callback, because a
 * cleared one has none.
 */
function waitOneTurn(work: PoolWork): void {
  work.began();
  outsideProcesses(() => void microtasksDone().then(() => work.ended())); // Never rejects.
}

/** Calls `onWork` whenever the method has begun work in the thread pool. */
function watchMethod(resource: object, name: string, onWork: () => void): void {
  const method: unknown = Reflect.get(resource, name);
  if (typeof method !== 'function') return;
  Reflect.set(resource, name, (...args: unknown[]): unknown => {
    const result: unknown = Reflect.apply(method, resource, args);
    // A synchronous job, as in `scryptSync`, returns `[error, value]`.
    if (!Array.isArray(result)) onWork();
    return result;
  });
}

function began(id: number, work: PoolWork): void {
  pending.set(id, work);
  work.began();
}

function ended(id: number): void {
  pending.get(id)?.ended();
  pending.delete(id);
}
