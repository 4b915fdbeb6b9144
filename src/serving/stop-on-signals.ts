/** Stops a node or a registry gracefully at SIGTERM and SIGINT, and then ends the process. */

import { constants } from 'node:os';

import { refuseUnknown } from '../model/known-options.ts';
import { optionError } from '../model/option-error.ts';
import type { StopOptions } from '../node/api.ts';
import { parseBoolean } from '../model/parse-option.ts';
import { stopTimeoutOf } from '../node/stopping.ts';
import { processSignals } from '../system/signals.ts';

/** What `stopOnSignals` can stop: a node, or a registry on any backend. */
export interface Stoppable {
  stop(options?: StopOptions): Promise<void>;
}

/** The options of `stopOnSignals`. */
export interface StopOnSignalsOptions extends StopOptions {
  /** A function to await after the stop. It can close a database, for example. If it throws, the exit code is 1. */
  readonly cleanUp?: (() => unknown) | undefined;
  /** Whether to call `process.exit()` at the end. Default `true`. */
  readonly exit?: boolean | undefined;
}

/**
 * The key of a set on `process` that tracks the unfinished `stopOnSignals` calls.
 * A process with several nodes exits only when the set is empty, that is, when every node has stopped.
 */
const unfinished = Symbol.for('folkmoot.stopOnSignals');

/**
 * Calls `target.stop()` at the first SIGTERM or SIGINT, and then exits the process. At a second signal, the process
 * exits at once. Returns a function that removes the signal handlers.
 *
 * @throws FolkmootError `ERR_OPTION` for an invalid target or option.
 */
export function stopOnSignals(target: Stoppable, options: StopOnSignalsOptions = {}): () => void {
  if (typeof target?.stop !== 'function') {
    throw optionError('target', target, 'Give a node or a registry.');
  }
  refuseUnknown('', options, ['timeoutMs', 'cleanUp', 'exit']);
  const { cleanUp = () => undefined } = options;
  if (typeof cleanUp !== 'function') throw optionError('cleanUp', cleanUp, 'Give a function.');
  const timeoutMs = stopTimeoutOf({ timeoutMs: options.timeoutMs });
  const exit = parseBoolean('exit', options.exit ?? true);
  const calls = ((process as { [unfinished]?: Set<unknown> })[unfinished] ??= new Set());
  let isStopping = false;

  const stop = async (): Promise<void> => {
    try {
      await target.stop({ timeoutMs });
      await cleanUp();
    } catch (error) {
      console.error(error);
      process.exitCode = 1;
    }
    // Keep the signal handlers installed. Without them, a second signal would kill the process during its exit.
    calls.delete(stop);
    if (exit && calls.size === 0) process.exit();
  };
  const forget = processSignals().listen((signal) => {
    // On a second signal, exit with the code that a shell would report for that signal. Raising the signal again would
    // not be enough, because a process that runs as PID 1 would ignore the signal.
    if (isStopping) process.exit(128 + constants.signals[signal]);
    isStopping = true;
    void stop(); // Never rejects.
  });
  calls.add(stop);
  return () => {
    forget();
    calls.delete(stop);
  };
}
