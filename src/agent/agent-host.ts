/** The I/O that a running agent needs from its process, such as output, signals and timers. Tests use fakes. */

import { hostname } from 'node:os';
import { setTimeout as pauseFor } from 'node:timers/promises';

import { Observable } from 'rxjs';

import type { ThreadPool } from '../node/early-thread.ts';
import type { AgentParts, Environment } from './agent-parts.ts';
import type { HostNetwork } from './config/resolve-addresses.ts';
import { systemNetwork } from './config/resolve-addresses.ts';
import type { AgentSignal, HearSignals } from './process-signals.ts';
import { ServiceOutput } from './service-output.ts';

export interface AgentHost {
  /** Writes to standard output as is, without adding a newline. */
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  /** Sets the function that is called with the reason whenever output is dropped. */
  readonly onOutputLoss: (listener: (reason: string) => void) => void;
  /** The signals that the process receives. Subscribe only once. The subscriber also gets the earlier signals. */
  readonly signals: Observable<AgentSignal>;
  readonly environment: Environment;
  /** The socket on which systemd waits for the agent's start. It is not in `environment`, which scripts inherit. */
  readonly notifySocket?: string | undefined;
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

export function processHost(
  given: Pick<AgentHost, 'parts' | 'pool' | 'notifySocket'>,
  hear: HearSignals,
): AgentHost {
  const output = new ServiceOutput();
  return {
    ...given,
    out: output.to(process.stdout),
    err: output.to(process.stderr),
    onOutputLoss: (listener) => {
      output.onLoss = listener;
    },
    signals: new Observable((subscriber) => hear((signal) => subscriber.next(signal))),
    environment: process.env,
    hostName: hostname(),
    isTerminal: process.stdout.isTTY,
    now: Date.now,
    pause: (ms, signal) => pauseFor(ms, undefined, { signal }),
    network: systemNetwork,
  };
}
