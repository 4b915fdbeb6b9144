/** Limits how long to wait for an operation that may never complete, such as disk access. */

import { timerDelay } from '../../utils/timer.ts';

/** Waits up to `timeoutMs` for `attempt`. Rejects if `attempt` rejects in that time. A timeout is not an error. */
export async function within(timeoutMs: number, attempt: Promise<unknown>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<void>((resolve) => {
    timer = setTimeout(resolve, timerDelay(timeoutMs));
  });
  try {
    await Promise.race([attempt, timeout]);
  } finally {
    clearTimeout(timer);
  }
}
