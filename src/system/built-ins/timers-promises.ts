/** Stands in for `node:timers/promises` in the library ({@link ./modules.ts}). */

import { builtIns } from './modules.ts';

type Timers = typeof builtIns.timersPromises;

export const setTimeout: Timers['setTimeout'] = (...args) =>
  builtIns.timersPromises.setTimeout(...args);
export const setInterval: Timers['setInterval'] = (...args) =>
  builtIns.timersPromises.setInterval(...args);
export const setImmediate: Timers['setImmediate'] = (...args) =>
  builtIns.timersPromises.setImmediate(...args);
