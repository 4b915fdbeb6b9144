/** Runs a check of any kind that needs no access to the main thread. */

import type { CheckOutcome } from '../machines/check-machine.ts';
import type { KindFrom } from '../model/check-kinds.ts';
import type { CheckProbe } from './check-spec.ts';
import { runGrpcProbe } from './grpc-probe.ts';
import { runHttpProbe } from './http-probe.ts';
import { runScriptProbe } from './script-probe.ts';
import { runTcpProbe } from './tcp-probe.ts';

/** The kinds of checks that run independently. The others need the main thread, or are not run at all. */
export type FreeProbe = Extract<CheckProbe, { kind: KindFrom<'network' | 'process'> }>;

/**
 * Runs a check once. Never rejects. After the signal is aborted the result is ignored, but the promise
 * resolves only when the run has completely ended.
 */
export type RunProbe = (probe: FreeProbe, signal: AbortSignal) => Promise<CheckOutcome>;

const runners: {
  readonly [P in FreeProbe as P['kind']]: (probe: P, signal: AbortSignal) => Promise<CheckOutcome>;
} = { http: runHttpProbe, tcp: runTcpProbe, grpc: runGrpcProbe, script: runScriptProbe };

// The compiler cannot see that a probe fits the runner of its own kind.
export const runProbe: RunProbe = (probe, signal) =>
  (runners[probe.kind] as RunProbe)(probe, signal);
