/** Starts an engine's thread. This module has few imports, so the thread can start while Folkmoot is still loading. */

import { createRequire } from 'node:module';
import type { ResourceLimits } from 'node:worker_threads';

import type * as PiscinaPackage from 'piscina';

import type { StartTask } from './folkmoot-thread.ts';
import type { StartResult } from './channel/port-protocol.ts';
import { withPermissionRemedy } from './permissions.ts';
import { TextPool } from './text-pool.ts';
import type { ThreadCode } from './thread-code.ts';
import { withThreadFlags } from './thread-flags.ts';
import type { ThreadFlags } from './thread-flags.ts';

/**
 * Default heap limit of the thread, in MiB. With a limit, a memory leak ends only the thread and not the process. For
 * scale: 10,000 members need tens of MiB, and reading the largest push/pull message needs about 150 MiB.
 */
export const workerHeapMbMax = 512;

/**
 * Default limit of the heap's young generation, in MiB. Without a limit, V8 lets that generation grow to 48 MiB, and
 * most of that memory is garbage. In a cluster of a thousand members, the limit saves about 6 MB.
 */
export const workerYoungMbMax = 3;

/** A pool of one thread. */
export type ThreadPool = PiscinaPackage.Piscina<StartTask, StartResult> | TextPool;

export function createPool(code: ThreadCode, limits?: ResourceLimits): ThreadPool {
  const resourceLimits = {
    maxOldGenerationSizeMb: workerHeapMbMax,
    maxYoungGenerationSizeMb: workerYoungMbMax,
    ...limits,
  };
  if ('thread' in code) return new TextPool(code, resourceLimits);
  return withPermissionRemedy(() =>
    withThreadFlags((flags) => filePool(code, flags, resourceLimits)),
  );
}

function filePool(file: URL, flags: ThreadFlags, resourceLimits: ResourceLimits): ThreadPool {
  // Load Piscina with `createRequire`, so that bundlers leave it out. Piscina cannot work inside a bundle, because it
  // needs a file from its own package folder.
  const { Piscina } = createRequire(import.meta.url)('piscina') as typeof PiscinaPackage;
  return new Piscina<StartTask, StartResult>({
    ...flags,
    resourceLimits,
    filename: file.href,
    minThreads: 1,
    maxThreads: 1,
    idleTimeout: Infinity,
    // By default, Piscina blocks a thread with `Atomics.wait` when its task has ended. The task here only starts the
    // engine. Blocking the thread afterwards would stop the engine's timers and sockets.
    atomics: 'disabled',
    recordTiming: false,
  });
}
