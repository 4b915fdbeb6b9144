/** Starts a node's worker thread early, so that it loads the engine while the main thread is still loading. */

import { threadCode } from '../workers/thread-code.ts';
import { createPool } from '../workers/thread-pool.ts';
import type { ThreadPool } from '../workers/thread-pool.ts';

export type { ThreadPool };

/** Starts a thread, and passes it to `use`. The thread ends when `use` settles, even if no node has used it. */
export async function withEarlyThread<T>(use: (pool: ThreadPool) => Promise<T>): Promise<T> {
  const pool = createPool(await threadCode());
  // Ignore errors here. A thread that cannot start fails again when the node needs it, and is reported then.
  pool.on('error', () => {});
  try {
    return await use(pool);
  } finally {
    void pool.destroy();
  }
}
