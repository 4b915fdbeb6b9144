/**
 * A server's `process.exit` ends that server, and not the test's process, whose code 0 `node --test` would take for a
 * pass. A server can run long after the last wait, so these guards stay in place. They leave all other code alone.
 */

import { realProcess } from '../../../system/built-ins/modules.ts';
import { isUnderRunner } from './error-listeners.ts';
import { isMock } from './is-mock.ts';
import { errorBeforeExit } from './uncaught-errors.ts';
import { microtasksDone } from '../process/microtasks-done.ts';
import { ProcessExit } from '../process/process-exit.ts';
import { currentProcess, outsideProcesses } from '../process/virtual-process.ts';
import type { VirtualProcess } from '../process/virtual-process.ts';
import { warnOnce } from '../process/warn-once.ts';

type Exit = (...args: unknown[]) => never;

/** Matches the `process.exit` of Node.js, a bound copy, and those of Jest and Vitest. Any other may be a test's stub. */
const usualExit = /reallyExit|\[native code\]|ErrorWithStack|process\.exit unexpectedly called/;

/** The key of the function that a guard wraps. Another copy of Folkmoot may have made that guard. */
const wrapped = Symbol.for('folkmoot.wrappedExit');

/** The code with which a shell reports an end by SIGTERM. Many listeners of that signal exit with it. */
const sigtermCode = 143;

const watchdogHint =
  ' after SIGTERM. If a timer with unref() did that: a simulated server does not end when its event loop is empty, so call process.exit(0) when the listener has finished';

let guard: Exit | undefined;
let waits = 0;

/** Call this before simulated code runs. The test may have removed a stub or a listener since the last call. */
export function guardExits(): void {
  if (!process.listeners('exit').includes(beforeRealExit)) {
    process.prependListener('exit', beforeRealExit);
  }
  const present = Reflect.get(process, 'exit') as Exit;
  if (present === guard || isMock(present)) return;
  const before = (Reflect.get(present, wrapped) ?? present) as Exit;
  if (!usualExit.test(String(before))) return;
  guard = Object.assign(virtualExit(before), { [wrapped]: before });
  process.exit = guard;
}

/** Notes that the test waits for a cluster. Call the result when that wait ends. */
export function noteWait(): () => void {
  waits += 1;
  return () => void (waits -= 1);
}

/** Catches the exits with code 0 that have bypassed the guard, such as that of a module which has stored the function. */
export function beforeRealExit(): void {
  if (Number(realProcess.exitCode ?? 0) !== 0) return;
  const caller = currentProcess();
  if (caller !== undefined) {
    // Node.js has already changed both. With `_exiting`, it would run no further callback of `nextTick`.
    Object.assign(realProcess, { _exiting: false, exitCode: caller.exitCodeAtStart });
    endByExit(caller, 0);
  }
  if (waits === 0 || !isUnderRunner()) return;
  console.error(
    'folkmoot: process.exit(0) has ended the test while it waited for a simulated cluster. To end only one server, use cluster.stop.',
  );
  realProcess.exitCode = 1;
}

function virtualExit(before: Exit): Exit {
  return function exit(this: unknown, ...args) {
    const caller = currentProcess();
    if (caller === undefined) return before.apply(this, args);
    const [code] = args;
    if (code !== undefined && code !== null) return endByExit(caller, Number(code));
    // `node --test` sets the code after any failed test.
    const exitCode = process.exitCode === caller.exitCodeAtStart ? 0 : (process.exitCode ?? 0);
    // The next run must not inherit the code that this server has set.
    process.exitCode = caller.exitCodeAtStart;
    return endByExit(
      caller,
      Number(exitCode),
      `process.exit() while process.exitCode was ${exitCode}`,
    );
  };
}

/** Call this for a server that has not exited after SIGTERM. A real one may have ended with the code that it has set. */
export function reportMissingExit({ world, exitCodeAtStart }: VirtualProcess): void {
  const { exitCode } = process;
  if (Number(exitCode ?? 0) !== 0 && exitCode !== exitCodeAtStart) {
    process.exitCode = exitCodeAtStart;
    return world.crashed(new Error(`it has set process.exitCode to ${exitCode}`));
  }
  warnOnce(
    'A simulated server has not exited in time after SIGTERM, and was ended. Its listener hangs, or does not end with process.exit(0), which a simulated server needs.',
  );
}

/** Throws, because the code after the call must not run. */
export function endByExit(
  caller: VirtualProcess,
  code: number,
  call = `process.exit(${code})`,
): never {
  const exit = new ProcessExit(code);
  // A `catch` around the first call often exits again, with another code.
  if (caller.isOver) throw exit;
  // This keeps the globals replaced until the error has been caught or dropped.
  caller.world.running();
  const earlier = errorBeforeExit(caller);
  const isClean = code === 0 || (code === sigtermCode && caller.hasSigterm);
  if (earlier !== undefined) failRun(caller, earlier.error);
  else if (!isClean)
    failRun(caller, new Error(`it called ${call}${caller.hasSigterm ? watchdogHint : ''}`));
  caller.exit();
  throw exit;
}

/** Only a wait of the test can report a failure. If none begins in this turn, the test runner gets the error. */
function failRun({ world }: VirtualProcess, error: unknown): void {
  if (world.isAwaited()) return world.crashed(error);
  const report = (): void => {
    if (!world.isAwaited()) throw error;
    world.crashed(error);
  };
  outsideProcesses(() => void microtasksDone().then(report));
}
