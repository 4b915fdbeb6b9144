/** Stands in for `node:timers` in the library ({@link ./modules.ts}). */

import { builtIns } from './modules.ts';

type Timers = typeof builtIns.timers;

function current<Name extends Extract<keyof Timers, `${'set' | 'clear'}${string}`>>(
  name: Name,
): Timers[Name] {
  const call = (...args: unknown[]): unknown =>
    Reflect.apply(builtIns.timers[name], undefined, args);
  return call as Timers[Name]; // It passes on all arguments and the result.
}

export const setTimeout = current('setTimeout');
export const setInterval = current('setInterval');
export const setImmediate = current('setImmediate');
export const clearTimeout = current('clearTimeout');
export const clearInterval = current('clearInterval');
export const clearImmediate = current('clearImmediate');
