/** Chooses where the engine runs. */

import type { Runtime, RuntimeListener, RuntimeOptions } from '../workers/runtime.ts';
import { threadCode } from '../workers/thread-code.ts';
import type { ThreadPool } from '../workers/thread-pool.ts';
import { startWorker } from '../workers/worker-host.ts';
import type { ResolvedOptions } from './options/options.ts';

/** Starts a runtime, which hosts the engine. Resolves when the node is listening. Rejects with a `FolkmootError`. */
export type StartRuntime = (options: RuntimeOptions, listener: RuntimeListener) => Promise<Runtime>;

/** Chooses the start function for the option `runtime`. `pool` holds a worker thread that was started early. */
export function runtimeStarter(
  { runtimeKind, transport, logger }: ResolvedOptions,
  pool?: ThreadPool,
): StartRuntime {
  switch (runtimeKind) {
    case 'worker':
      return async (options, listener) => {
        if (options.sharing === undefined) return startWorker(options, listener, { pool });
        const { startShared } = await import('../workers/sharing/shared-runtime.ts');
        return startShared(options, listener, options.sharing, (text) => logger.warn({}, text));
      };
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
