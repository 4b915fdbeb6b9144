/** The I/O that a running agent needs from its process, such as output, signals and timers. Tests use fakes. */

import { hostname } from 'node:os';
import { setTimeout as pauseFor } from 'node:timers/promises';

import { Observable } from 'rxjs';

import type { ThreadPool } from '../node/early-thread.ts';
import type { AgentParts, Environment } from './agent-parts.ts';
import type { HostNetwork } from './config/resolve-addresses.ts';
import { systemNetwork } from './config/resolve-addresses.ts';

/** The signals that an agent handles. On `SIGUSR1` or `SIGUSR2`, the agent prints its metrics. */
export type AgentSignal = 'SIGINT' | 'SIGTERM' | 'SIGHUP' | 'SIGUSR1' | 'SIGUSR2';

export interface AgentHost {
  /** Writes to standard output as is, without adding a newline. */
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  /** The signals that the process receives. Late subscribers miss earlier signals. */
  readonly signals: Observable<AgentSignal>;
  readonly environment: Environment;
  readonly hostName: string;
  readonly isTerminal: boolean;
  /** Milliseconds since the Unix epoch. */
  readonly now: () => number;
  /** Resolves after `ms` milliseconds; rejects when `signal` is aborted. */
  readonly pause: (ms: number, signal: AbortSignal) => Promise<void>;
  readonly network: HostNetwork;
  readonly parts: AgentParts;
  /** A pool with a worker thread that was started in advance for the gossip node. */
  readonly pool?: ThreadPool;
}

export function processHost(given: Pick<AgentHost, 'out' | 'err' | 'parts' | 'pool'>): AgentHost {
  return {
    ...given,
    signals: processSignals,
    environment: process.env,
    hostName: hostname(),
    isTerminal: process.stdout.isTTY,
    now: Date.now,
    pause: (ms, signal) => pauseFor(ms, undefined, { signal }),
    network: systemNetwork,
  };
}

const signals: readonly AgentSignal[] = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGUSR1', 'SIGUSR2'];

/**
 * Emits the signals that the process receives. The signal listeners are installed only while there are subscribers.
 * Listening for SIGUSR1 also stops Node.js from opening its debugger on that signal.
 */
const processSignals = new Observable<AgentSignal>((subscriber) => {
  const listeners = signals.map((signal) => {
    const listener = (): void => subscriber.next(signal);
    process.on(signal, listener);
    return () => process.off(signal, listener);
  });
  return () => {
    for (const remove of listeners) remove();
  };
});
