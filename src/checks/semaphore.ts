/** Limits how many checks start at the same time. Further checks wait in order of arrival. */

import { Semaphore } from '../system/tasks/semaphore.ts';

/** Maximum number of checks that start at the same time. Network, script and function checks each have this limit. */
export const checksRunningMax = 32;

/**
 * Maximum time for which a running check holds one of the `checksRunningMax` slots. After that time, the slot is free
 * for the next check. So a hanging check cannot block other checks.
 */
export const checkSlotMsMax = 20;

/** Maximum number of checks that wait for their turn to run. Any further check becomes critical immediately. */
export const checksWaitingMax = 16_384;

/** `onFull` is called whenever a check has to wait. */
export function checkSemaphore(max: number, onFull?: () => void): Semaphore {
  return new Semaphore(max, (waiting) => {
    onFull?.();
    if (waiting >= checksWaitingMax)
      throw new Error(`more than ${checksWaitingMax} checks wait for a slot`);
  });
}
