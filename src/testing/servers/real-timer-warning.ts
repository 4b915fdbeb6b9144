/** Tells the user when a server's code has started a real timer, which virtual time does not move. */

import { warnOfUsage } from '../../model/usage-warning.ts';
import { areGlobalsInstalled } from './virtual-globals.ts';

/** Matches the frames of a stack between the creation of a timer and the code that asked for it. */
const timerFrame = /node:(internal\/)?(async_hooks|timers)|new Promise \(/;
/** Node.js and test runners need real timers for their own work. */
const exemptFrame = /node:|node_modules[\\/]@?(vitest|jest)/;

/** Call this from the asynchronous hook `init`, and pass that hook. */
export function warnOfRealTimer(hook: (...args: never[]) => void): void {
  // Between two waits, the timer is real for another reason than the one in the warning.
  if (!areGlobalsInstalled()) return;
  const trace: { stack?: unknown } = {};
  Error.captureStackTrace(trace, hook);
  if (typeof trace.stack !== 'string') return;
  const frames = trace.stack.split('\n').slice(1);
  const caller = frames.find((frame) => !timerFrame.test(frame));
  if (caller === undefined || exemptFrame.test(caller)) return;
  warnOfUsage(
    `A simulated server has started a real timer ${caller.trim()}. Virtual time does not move that timer. Its function was stored before the run, as in "const sleep = promisify(setTimeout)". Look the function up at each call, or require that module inside the server's code.`,
  );
}
