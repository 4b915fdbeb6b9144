/** Stops a node or a registry gracefully at SIGTERM and SIGINT, and then ends the process. */

import { constants } from 'node:os';

import { refuseUnknown } from '../model/known-options.ts';
import { optionError } from '../model/option-error.ts';
import type { StopOptions } from '../node/api.ts';
import { parseBoolean } from '../model/parse-option.ts';
import { stopTimeoutOf } from '../node/stop-timeout.ts';
import { processSignals } from '../system/signals.ts';

/** A node, or a registry on any backend. */
export interface Stoppable {
  stop(options?: StopOptions): Promise<void>;
}

export interface StopOnSignalsOptions extends StopOptions {
  /** Awaited after the stop, to close databases and the like. If it throws, the exit code is 1. */
  readonly cleanUp?: (() => unknown) | undefined;
  /** Whether to end the process afterwards, whatever still runs in it. Default `true`. */
  readonly exit?: boolean | undefined;
}

/**
 * The calls in this process that have not finished. Signals and the exit belong to the whole process, so that with
 * two nodes the last one to stop ends it.
 */
const unfinished = Symbol.for('folkmoot.stopOnSignals');

/**
 * Calls `target.stop()` at the first SIGTERM or SIGINT, and then ends the process. A second signal ends it at
 * once. Returns a function that removes the handlers again.
 *
 * @throws FolkmootError `ERR_OPTION`.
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
    // The handlers stay: a signal that is repeated now must not change how the process ends.
    calls.delete(stop);
    if (exit && calls.size === 0) process.exit();
  };
  const forget = processSignals().listen((signal) => {
    // Process 1 cannot kill itself with the signal, so it exits with the code that a shell would report.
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
