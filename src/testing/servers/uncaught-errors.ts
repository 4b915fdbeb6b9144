/** An error that would end a server's real process fails the run, so that fast-check can print its schedule. */

import { realProcess } from '../../system/built-ins/modules.ts';
import type { ReplacedProperties } from './replaced-properties.ts';
import { currentProcess } from './virtual-process.ts';

type Method = (event: unknown, ...args: unknown[]) => unknown;

const fatalEvents = ['uncaughtException', 'unhandledRejection'];

/** The listeners that servers have added. All servers share them, because error trackers add theirs only once. */
const ofServers = new WeakSet<object>();

/** Whether a real process would go on after such an error. */
function doServersListen(): boolean {
  const listeners = fatalEvents.flatMap((event) => realProcess.rawListeners(event));
  return listeners.some((listener) => ofServers.has(listener));
}

/** A further listener would not do: the test runner's own one would end the test first. */
export function replaceUncaughtErrors(globals: ReplacedProperties): void {
  for (const key of ['on', 'addListener', 'prependListener']) {
    const add = Reflect.get(realProcess, key) as Method;
    globals.replace(realProcess, key, (event: unknown, listener: object): unknown => {
      const result = add.call(realProcess, event, listener);
      if (currentProcess() !== undefined) ofServers.add(listener);
      return result;
    });
  }

  const emit = Reflect.get(realProcess, 'emit') as Method;
  globals.replace(realProcess, 'emit', (event: string, ...args: unknown[]): unknown => {
    const world = fatalEvents.includes(event) ? currentProcess()?.world : undefined;
    // Only a wait of the test can report the error, and there may be no further one.
    if (world?.isAwaited() !== true || doServersListen())
      return emit.call(realProcess, event, ...args);
    world.crashed(args[0]);
    return true;
  });
}
