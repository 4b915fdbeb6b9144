/** Moves a real timer into virtual time. A server gets one from a function that a module has stored before the run. */

import { inContext } from '../shims/virtual-timers.ts';
import { failForThrottle } from '../shims/watched-throttle.ts';
import { framesBelow } from './real-warnings.ts';
import { outsideProcesses } from './virtual-process.ts';
import type { VirtualProcess } from './virtual-process.ts';

/** Matches the frames between the creation of a timer and the code that has asked for it. */
const timerFrame = /node:(internal\/)?(async_hooks|timers)|\(<anonymous>\)/;
/** Node.js and test runners need real timers for their own work. */
const hostFrame = /[( ]node:|node_modules[\\/]@?(vitest|jest)/;
/** These two functions of `node:util` set their timers for the program. */
const utilFrame = /node:internal\/util\/(debounce|throttle)/;

/** The fields of a `Timeout`. `clearTimeout` takes its callback away. */
interface RealTimer extends NodeJS.Timeout {
  _onTimeout: (...args: unknown[]) => void;
  _timerArgs: unknown[] | undefined;
  _idleTimeout: number;
  _repeat: number | null;
  _destroyed: boolean;
  _idlePrev: RealTimer | null;
  _idleNext: RealTimer | null;
}

/** Call this from the asynchronous hook `init`, and pass that hook. */
export function adoptTimer(
  process: VirtualProcess,
  resource: object,
  hook: (...args: never[]) => void,
): void {
  const caller = framesBelow(hook).find((frame) => !timerFrame.test(frame));
  if (caller === undefined) return;
  const utility = utilFrame.exec(caller)?.[1];
  if (utility === undefined && hostFrame.test(caller)) return;
  if (utility === 'throttle') failForThrottle(process);
  const real = resource as RealTimer;
  const ring = (): void => {
    if (typeof real._onTimeout !== 'function') return void virtual.close();
    real._destroyed = real._repeat === null;
    real._onTimeout(...(real._timerArgs ?? []));
  };
  const virtual = inContext(ring, [], (call) =>
    process.setTimer(call, real._idleTimeout, real._repeat !== null),
  );
  if (!real.hasRef()) virtual.unref();
  real.unref();
  Object.assign(real, {
    hasRef: () => virtual.hasRef(),
    ref: () => (virtual.ref(), real),
    unref: () => (virtual.unref(), real),
    refresh: () => {
      real._destroyed = typeof real._onTimeout !== 'function';
      virtual.refresh();
      return real;
    },
  });
  // Node.js puts the timer into its list only after this hook.
  outsideProcesses(() => void Promise.resolve(real).then(unlist)); // Never rejects.
}

/** Unlike `clearTimeout`, this leaves the timer as the program knows it. */
function unlist(timer: RealTimer): void {
  const { _idlePrev: previous, _idleNext: next } = timer;
  if (previous !== null) previous._idleNext = next;
  if (next !== null) next._idlePrev = previous;
  Object.assign(timer, { _idlePrev: null, _idleNext: null });
}
