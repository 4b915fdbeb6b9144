/** Reports the signals that stop a daemon. If a signal is repeated immediately, the repeat is ignored. */

/** The signals that stop a `folkmoot` command. */
export type StopSignal = 'SIGINT' | 'SIGTERM';

export interface Signals {
  /** Calls `listener` for each signal until the returned function is called. `isShared`: the host listens too. */
  readonly listen: (listener: (signal: StopSignal, isShared?: boolean) => void) => () => void;
}

/**
 * The time window for duplicate signals. A signal that repeats within this window is ignored. Under npm, one Ctrl-C
 * arrives twice: the terminal sends the signal, and npm also forwards it.
 */
const echoMs = 400;

/** Marks Folkmoot's listeners, also those of another copy of the package. */
export const ownMark = Symbol.for('folkmoot.signal-listener');

/** Provides the stop signals of this process. `now` returns the time in milliseconds. */
export function processSignals(now: () => number = () => performance.now()): Signals {
  return {
    listen: (listener) => {
      const receivedAt = { SIGINT: -Infinity, SIGTERM: -Infinity };
      let isShared = false;
      // This runs first, because a listener that was added with `once` is gone after its call.
      const lookAround = (signal: NodeJS.Signals): void => {
        isShared = process.listeners(signal).some((other) => !(ownMark in other));
      };
      const onSignal = (signal: NodeJS.Signals): void => {
        if (signal !== 'SIGINT' && signal !== 'SIGTERM') return;
        const isEcho = now() - receivedAt[signal] < echoMs;
        receivedAt[signal] = now();
        if (!isEcho) listener(signal, isShared);
      };
      for (const own of [lookAround, onSignal]) Object.assign(own, { [ownMark]: true });
      const names = ['SIGINT', 'SIGTERM'] as const;
      for (const name of names) process.prependListener(name, lookAround).on(name, onSignal);
      return () => {
        for (const name of names) process.off(name, lookAround).off(name, onSignal);
      };
    },
  };
}
