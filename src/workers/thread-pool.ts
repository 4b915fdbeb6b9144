/** Starts the thread that an engine will run in. This module imports little, so that an agent can load it first. */

import { createRequire } from 'node:module';
import type { ResourceLimits } from 'node:worker_threads';

import type * as PiscinaPackage from 'piscina';

import type { StartTask } from './folkmoot-thread.ts';
import type { StartResult } from './port-protocol.ts';
import { TextPool } from './text-pool.ts';
import type { TextPoolOptions } from './text-pool.ts';
import type { ThreadCode } from './thread-code.ts';

/**
 * Default heap limit of the thread, in MiB. 10,000 members need tens of MiB, and reading the largest push/pull needs
 * about 150 MiB. With a limit, a leak ends only the thread. Without it, a leak could end the whole process.
 */
export const workerHeapMbMax = 512;

/**
 * Default limit of the heap's young generation, in MiB. Without a limit, V8 grows it up to 48 MiB and fills it with
 * garbage. That costs about 6 MB in a cluster of a thousand members.
 */
export const workerYoungMbMax = 3;

/** A pool of one thread. */
export type ThreadPool = PiscinaPackage.Piscina<StartTask, StartResult> | TextPool;

export function createPool(code: ThreadCode, limits?: ResourceLimits): ThreadPool {
  const execArgv = threadArguments();
  const resourceLimits = {
    maxOldGenerationSizeMb: workerHeapMbMax,
    maxYoungGenerationSizeMb: workerYoungMbMax,
    ...limits,
  };
  const how = { ...(execArgv !== undefined && { execArgv }), resourceLimits };
  return typeof code === 'string' ? new TextPool(code, how) : filePool(code, how);
}

function filePool(file: URL, how: TextPoolOptions): ThreadPool {
  // Use `require` so that bundlers leave Piscina out. Piscina needs a file in its own folder to start threads.
  const { Piscina } = createRequire(import.meta.url)('piscina') as typeof PiscinaPackage;
  return new Piscina<StartTask, StartResult>({
    ...how,
    filename: file.href,
    minThreads: 1,
    maxThreads: 1,
    idleTimeout: Infinity,
    // Without this setting, the thread would block on `Atomics.wait` after the start task returns. That would freeze
    // its timers and sockets.
    atomics: 'disabled',
    recordTiming: false,
  });
}

/**
 * The Node.js options for the thread. A thread inherits the options of the process, but Node.js refuses `--input-type`
 * for a thread that runs a file. If the process has that option, only the options that load modules are passed on.
 * @returns `undefined` if the thread can inherit all options
 */
function threadArguments(): string[] | undefined {
  const args = process.execArgv;
  if (!args.some((arg) => arg.startsWith('--input-type'))) return undefined;
  return args.filter((arg) => /^--(?:import|require|loader|conditions)=/.test(arg));
}
