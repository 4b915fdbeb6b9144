/** Starts the thread of a node before the node, so that it loads the engine while the main thread loads the rest. */

import { threadCode } from '../workers/thread-code.ts';
import { createPool } from '../workers/thread-pool.ts';
import type { ThreadPool } from '../workers/thread-pool.ts';

export type { ThreadPool };

/** The thread ends after `use`, also if that never made a node. */
export async function withEarlyThread<T>(use: (pool: ThreadPool) => Promise<T>): Promise<T> {
  const pool = createPool(await threadCode());
  // A thread that cannot start fails again when the node needs it, and is reported then.
  pool.on('error', () => {});
  try {
    return await use(pool);
  } finally {
    void pool.destroy();
  }
}
