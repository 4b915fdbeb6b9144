/**
 * The timers and clocks of Node.js, which the simulator replaces here, and fake timers do not. Under Jest, an ES
 * module's imports from Node.js are copies, which no patch reaches. So the build sends the library's imports of the
 * timer modules to the files beside this one.
 */

import { performance } from 'node:perf_hooks';
import * as timers from 'node:timers';
import * as timersPromises from 'node:timers/promises';
import { runInThisContext } from 'node:vm';

/** Jest gives its sandbox a copy of `process`, and may have put fakes there before this module loads. */
export const realProcess = (runInThisContext('globalThis.process') ?? process) as NodeJS.Process;

export const builtIns = { timers, timersPromises, performance, hrtime: realProcess.hrtime };

/** Like `performance.now()`, but fake timers do not stop it. Code that waits with `node:timers/promises` needs that. */
export function steadyNow(): number {
  return builtIns.performance.now();
}
