/** Sends each event of the one real `process` to the simulated process that it concerns, or to the test. */

import { realProcess } from '../../../system/built-ins/modules.ts';
import {
  forgetListener,
  hasServersListener,
  isFatalEvent,
  noteListener,
} from './error-listeners.ts';
import type { ErrorListener } from './error-listeners.ts';
import { beforeRealExit } from './exits.ts';
import { isMock } from './is-mock.ts';
import type { ReplacedProperties } from './replaced-properties.ts';
import { virtualKill, withOwnSignals } from './signals.ts';
import { handleUncaught } from './uncaught-errors.ts';
import { simulatedStateKey } from '../../../node/signal-stops.ts';
import { microtasksDone } from '../process/microtasks-done.ts';
import { ProcessExit } from '../process/process-exit.ts';
import { currentProcess, outsideProcesses } from '../process/virtual-process.ts';

type Method = (...args: unknown[]) => unknown;

export function replaceProcessEvents(globals: ReplacedProperties): void {
  const wrap = (target: object, key: string, wrapper = (before: Method) => before): void =>
    globals.wrap(target, key, (before: Method) => withOwnSignals(key, wrapper(before)));
  // `once` and `prependOnceListener` call these.
  for (const key of ['on', 'addListener', 'prependListener'])
    wrap(process, key, virtualAddListener);
  for (const key of ['off', 'removeListener']) wrap(process, key, virtualRemoveListener);
  for (const key of ['listeners', 'listenerCount', 'removeAllListeners']) wrap(process, key);
  // A further listener would not do, because the test runner's own one would end the test first.
  wrap(realProcess, 'emit', virtualEmit);
  if (process !== realProcess) wrap(process, 'emit');
  if (!isMock(Reflect.get(process, 'kill'))) globals.wrap(process, 'kill', virtualKill);
  globals.replaceGetter(process, simulatedStateKey, () => currentProcess()?.state);
}

function virtualAddListener(before: Method): Method {
  return function addListener(this: unknown, ...args) {
    const result = before.apply(this, args);
    const [event, listener] = args;
    const adder = currentProcess();
    if (adder !== undefined && (isFatalEvent(event) || event === 'warning')) {
      noteListener(adder, event, listener as ErrorListener);
    }
    return result;
  };
}

function virtualRemoveListener(before: Method): Method {
  return function removeListener(this: unknown, ...args) {
    const [event, listener] = args;
    const remover = currentProcess();
    if (remover !== undefined) forgetListener(remover, event, listener);
    return before.apply(this, args);
  };
}

function virtualEmit(before: Method): Method {
  return function emit(this: unknown, ...args) {
    const [event, error, detail] = args;
    const emitAsBefore = (): unknown => before.apply(this, args);
    // Under Jest, the listener is on a copy of `process`, which never gets this event.
    if (event === 'exit') beforeRealExit();
    const isThrown = event === 'uncaughtException' && detail === 'uncaughtException';
    if (isThrown && error instanceof ProcessExit) return true;
    const source = currentProcess();
    if (source === undefined) return emitAsBefore();
    if (event === 'warning' && !hasServersListener(event)) return outsideProcesses(emitAsBefore);
    if (event === 'uncaughtExceptionMonitor') {
      // An error interrupts the `nextTick` queue. Node.js resumes it with `setImmediate`, but gets the simulated one.
      outsideProcesses(() => void microtasksDone()); // Never rejects.
    }
    if (!isFatalEvent(event)) return emitAsBefore();
    // A real process would not have run the `catch` and `finally` blocks around its exit.
    if (source.hasExited) return true;
    // Only a wait of the test can report the error, and there may be no further one.
    if (!source.world.isAwaited()) return emitAsBefore();
    // A real process that has been killed would not have run this code.
    if (!source.isOver) handleUncaught(source, event, error, detail);
    return true;
  };
}
