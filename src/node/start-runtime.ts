/** Chooses where the engine runs. */

import type { Runtime, RuntimeListener, RuntimeOptions } from '../workers/runtime.ts';
import { threadCode } from '../workers/thread-code.ts';
import type { ThreadPool } from '../workers/thread-pool.ts';
import { startWorker } from '../workers/worker-host.ts';
import type { ResolvedOptions } from './options/options.ts';

/** Starts a runtime, which hosts the engine. Resolves when the node is listening. Rejects with a `FolkmootError`. */
export type StartRuntime = (options: RuntimeOptions, listener: RuntimeListener) => Promise<Runtime>;

/**
 * Runs the engine in a worker thread. `pool` holds a thread that was started early. The `folkmoot` command calls this
 * function directly, so that its bundle needs no copy of the engine for the `inline` runtime.
 */
export function workerStarter({ logger }: ResolvedOptions, pool?: ThreadPool): StartRuntime {
  return async (options, listener) => {
    if (options.sharing === undefined) return startWorker(options, listener, { pool });
    const { startShared } = await import('../workers/sharing/shared-runtime.ts');
    return startShared(options, listener, options.sharing, (text) => logger.warn({}, text));
  };
}

export function runtimeStarter(resolved: ResolvedOptions): StartRuntime {
  const { runtimeKind, transport } = resolved;
  switch (runtimeKind) {
    case 'worker':
      return workerStarter(resolved);
    case 'inline':
      return async (options, listener) => {
        // Import lazily, because only the `inline` runtime needs the engine's code on the main thread.
        const { startInline } = await import('../workers/inline-host.ts');
        // In a single-file bundle, this call loads the RE2 regex library. The call's result is not needed.
        await threadCode();
        return startInline(options, listener, transport === undefined ? {} : { transport });
      };
    default:
      return runtimeKind satisfies never;
  }
}
