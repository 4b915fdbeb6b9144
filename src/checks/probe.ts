/** Runs a check of any kind that needs no access to the main thread. */

import type { KindFrom } from '../model/checks/check-kinds.ts';
import type { CheckProbe } from './check-spec.ts';
import type { Closer } from './closer.ts';
import { runGrpcProbe } from './grpc-probe.ts';
import { runHttpProbe } from './http-probe.ts';
import type { ProbeOutcome } from './outcome.ts';
import { runScriptProbe } from './script-probe.ts';
import { runTcpProbe } from './tcp-probe.ts';

/** The kinds of checks that do not need the main thread. They use the network or a child process. */
export type FreeProbe = Extract<CheckProbe, { kind: KindFrom<'network' | 'process'> }>;

/**
 * Runs a check once. Never rejects. If `signal` aborts, the promise resolves only after the run has stopped, but a
 * script gives `aborted` its output at once.
 */
export type RunProbe = (
  probe: FreeProbe,
  signal: AbortSignal,
  closer?: Closer,
  aborted?: (printed: string) => void,
) => Promise<ProbeOutcome>;

export const runProbe: RunProbe = (probe, signal, closer, aborted) => {
  switch (probe.kind) {
    case 'http':
      return runHttpProbe(probe, signal, closer);
    case 'tcp':
      return runTcpProbe(probe, signal, closer);
    case 'grpc':
      return runGrpcProbe(probe, signal, closer);
    case 'script':
      return runScriptProbe(probe, signal, aborted);
    default:
      return probe satisfies never;
  }
};
