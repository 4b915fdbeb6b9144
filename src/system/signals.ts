/** Reports the signals that stop a daemon. If a signal is repeated immediately, the repeat is ignored. */

/** The signals that stop a `folkmoot` command. */
export type StopSignal = 'SIGINT' | 'SIGTERM';

export interface Signals {
  /** Calls `listener` for each signal until the returned function is called. */
  readonly listen: (listener: (signal: StopSignal) => void) => () => void;
}

/**
 * The time window for duplicate signals. A signal that repeats within this window is ignored. Under npm, one Ctrl-C
 * arrives twice: the terminal sends the signal, and npm also forwards it.
 */
const echoMs = 400;

/** Provides the stop signals of this process. `now` returns the time in milliseconds. */
export function processSignals(now: () => number = () => performance.now()): Signals {
  return {
    listen: (listener) => {
      const heardAt = { SIGINT: -Infinity, SIGTERM: -Infinity };
      const onSignal = (signal: NodeJS.Signals): void => {
        if (signal !== 'SIGINT' && signal !== 'SIGTERM') return;
        const isEcho = now() - heardAt[signal] < echoMs;
        heardAt[signal] = now();
        if (!isEcho) listener(signal);
      };
      process.on('SIGINT', onSignal);
      process.on('SIGTERM', onSignal);
      return () => {
        process.off('SIGINT', onSignal);
        process.off('SIGTERM', onSignal);
      };
    },
  };
}
