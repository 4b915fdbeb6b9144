/** Reports the signals that stop a daemon, and ignores a signal that arrives twice. */

/** The signals that a command handles. */
export type StopSignal = 'SIGINT' | 'SIGTERM';

export interface Signals {
  /** Calls `listener` for each signal until the returned function is called. */
  readonly listen: (listener: (signal: StopSignal) => void) => () => void;
}

/**
 * One Ctrl-C arrives twice under npm: once from the terminal, and once forwarded by npm. A second signal within this
 * time is ignored.
 */
const echoMs = 400;

/** The signals of this process. `now` is in milliseconds. */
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
