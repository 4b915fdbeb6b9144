/** Lets a node leave its cluster when the process exits, for a host that has a graceful stop of its own. */

import { convertProcessSignalToExitCode } from 'node:util';

import { optionError } from '../options/option-error.ts';
import { ownMark } from '../system/processes/signals.ts';
import type { StopSignal } from '../system/processes/signals.ts';
import { disposableFunction } from '../utils/disposable-function.ts';
import type { DisposableFunction } from '../utils/disposable-function.ts';
import type { FolkmootNode } from './api.ts';
import { internalsOf } from './internals.ts';

/** Maximum time by which a node delays the exit. A small cluster needs a tenth of it. */
export const leaveMsMax = 2_000;

const signals = ['SIGINT', 'SIGTERM'] as const;

interface Guest {
  unref(): void;
  leave(): void;
}

/** The key of the {@link ExitWatch} on `process`. Two watches would each take the other for the host's handler. */
const watchKey = Symbol.for('folkmoot.leaveOnExit');

/**
 * Makes the node leave its cluster at the moment when the process exits. Use it instead of `stopOnSignals` if your
 * program or framework handles SIGTERM itself. The host finishes and exits as it does without Folkmoot, and can use the
 * node until then. After a crash, the members still see a failure. Returns a function that undoes the call.
 *
 * A service drains when you close its server. If its `handOver` has failed, or is still running at the exit, the exit
 * code 0 becomes 1.
 *
 * @throws FolkmootError `ERR_OPTION` for a node with `sharedSocket` or the `inline` runtime.
 * @example
 * ```ts
 * leaveOnExit(node);
 * process.on('SIGTERM', () => server.close());
 * ```
 */
export function leaveOnExit(node: FolkmootNode): DisposableFunction {
  const { commands, leaveOnSimulatedExit, onClose } = internalsOf(node);
  if (leaveOnSimulatedExit !== undefined) return disposableFunction(leaveOnSimulatedExit());
  const { leaveSync } = commands;
  if (leaveSync === undefined) {
    const remedy =
      "With sharedSocket or runtime: 'inline', await node.stop() in your own handler instead of calling leaveOnExit.";
    throw optionError('node', node.name, remedy);
  }
  const watch = ((process as { [watchKey]?: ExitWatch })[watchKey] ??= new ExitWatch());
  const report = (): void => reportHandOvers(node);
  const guest: Guest = {
    unref: () => node.unref(),
    leave: () => {
      leaveSync(leaveMsMax);
      report();
    },
  };
  watch.add(guest);
  onClose.add(guest, () => {
    // The host may stop the node itself, and ignore the result.
    if (watch.has(guest) && internalsOf(node).failedHandOvers?.size) process.on('exit', report);
    watch.delete(guest);
  });
  return disposableFunction(() => {
    watch.delete(guest);
    process.off('exit', report);
  });
}

/** A process that takes the only copy of some data with it must not end as a success. */
function reportHandOvers(node: FolkmootNode): void {
  if (Number(process.exitCode ?? 0) !== 0) return;
  for (const failure of internalsOf(node).failedHandOvers?.values() ?? []) {
    console.error(failure);
    process.exitCode = 1;
  }
}

class ExitWatch {
  readonly #guests = new Set<Guest>();
  /** The signals that have arrived, and that the host's listeners now have to themselves. */
  readonly #leftToHost = new Set<StopSignal>();
  #isSignalled = false;

  constructor() {
    Object.assign(this.#onSignal, { [ownMark]: true });
  }

  has(guest: Guest): boolean {
    return this.#guests.has(guest);
  }

  add(guest: Guest): void {
    if (this.#guests.add(guest).size > 1) return;
    for (const signal of signals) process.prependListener(signal, this.#onSignal);
    process.on('removeListener', this.#onListenerRemoved);
    process.on('exit', this.#onExit);
  }

  delete(guest: Guest): void {
    if (!this.#guests.delete(guest) || this.#guests.size > 0) return;
    this.#leftToHost.clear();
    process.off('exit', this.#onExit);
    process.off('removeListener', this.#onListenerRemoved);
    for (const signal of signals) process.off(signal, this.#onSignal);
  }

  readonly #onSignal = (name: NodeJS.Signals): void => {
    const signal = name === 'SIGINT' ? name : 'SIGTERM';
    this.#isSignalled = true;
    if (process.listenerCount(signal) === 1) return this.#dieOf(signal);
    // The host may wait for its event loop to run empty.
    for (const guest of this.#guests) guest.unref();
    // Some listeners, such as that of the package signal-exit, act only if there is no other.
    process.off(signal, this.#onSignal);
    this.#leftToHost.add(signal);
  };

  /** NestJS and others end by removing their listener and raising the signal again, which causes no `exit` event. */
  readonly #onListenerRemoved = (signal: StopSignal): void => {
    if (process.listenerCount(signal) > 0 || !this.#leftToHost.delete(signal)) return;
    process.on(signal, this.#onSignal);
    // A pending signal does not keep the event loop running.
    setImmediate(() => setImmediate(() => undefined));
  };

  readonly #onExit = (code: number): void => {
    if (this.#isSignalled || code === 0) this.#leave();
  };

  #leave(): void {
    for (const guest of this.#guests) {
      guest.leave();
      this.delete(guest);
    }
  }

  #dieOf(signal: StopSignal): void {
    this.#leave();
    process.kill(process.pid, signal);
    // PID 1 ignores a signal that has no handler.
    process.exit(convertProcessSignalToExitCode(signal));
  }
}
