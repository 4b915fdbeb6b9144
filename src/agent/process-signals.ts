/** Catches an agent's signals from the first moment, so that none kills it or is lost while its code loads. */

const signals = ['SIGINT', 'SIGTERM', 'SIGALRM', 'SIGHUP', 'SIGUSR1', 'SIGUSR2'] as const;

/** The signals that an agent handles. On `SIGUSR1` or `SIGUSR2`, the agent prints its metrics. */
export type AgentSignal = (typeof signals)[number];

/** Passes the signals to `listener`, beginning with those that arrived earlier. Returns a function that stops this. */
export type HearSignals = (listener: (signal: AgentSignal) => void) => () => void;

/** Catches the signals until the process ends. Catching SIGUSR1 also stops Node.js from opening its debugger. */
export function catchSignals(): HearSignals {
  const pending = new Set<AgentSignal>();
  const keep = (signal: AgentSignal): void => void pending.add(signal);
  let hear = keep;
  for (const signal of signals) process.on(signal, () => hear(signal));
  return (listener) => {
    hear = listener;
    for (const signal of pending) listener(signal);
    pending.clear();
    return () => {
      hear = keep;
    };
  };
}
