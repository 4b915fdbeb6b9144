/** Defers work that waits for no time, and so must go on while a test has replaced the timers with fakes. */

import { builtIns, realProcess } from '../built-ins/modules.ts';

/** The real `process.nextTick`. */
export const nextTick: NodeJS.Process['nextTick'] = realProcess.nextTick.bind(realProcess);

/** Like `setImmediate`. Under fake timers, `work` runs in the next real turn, unless the test advances them first. */
export function inNextTurn(work: () => void): void {
  const real = builtIns.timers.setImmediate;
  if (real === setImmediate) return void setImmediate(work);
  let isDone = false;
  const once = (): void => {
    if (isDone) return;
    isDone = true;
    work();
  };
  setImmediate(once);
  real(once);
}
