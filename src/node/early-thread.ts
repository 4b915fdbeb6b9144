/** Starts a node's worker thread early, so that the worker and the main thread load their code in parallel. */

import { threadCode } from '../workers/thread-code.ts';
import { createPool } from '../workers/thread-pool.ts';
import type { ThreadPool } from '../workers/thread-pool.ts';

export type { ThreadPool };

/** Starts a worker thread, and passes it to `use`. Ends the thread when `use` has resolved or rejected. */
export async function withEarlyThread<T>(use: (pool: ThreadPool) => Promise<T>): Promise<T> {
  const pool = createPool(await threadCode());
  // Ignore errors here. If the thread cannot start, the node gets the error later, when it needs the thread.
  pool.on('error', () => {});
  try {
    return await use(pool);
  } finally {
    void pool.destroy();
  }
}
