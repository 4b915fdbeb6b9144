/** The messages between the main thread and the registrar in the engine's thread: plain data. */

import type { ErrorRecord } from '../model/error.ts';
import type { CheckOutput, CheckStatus } from '../model/service.ts';
import type { ModeState, RegistrationSpec } from './check-spec.ts';

export type RegistrarRequest =
  /**
   * Registers an instance, or replaces the registration with the same id. Checks with an unchanged spec
   * continue, and changed ones keep their status until their first result.
   */
  | { readonly kind: 'register'; readonly registration: RegistrationSpec }
  /** With `awaitSpread`, the reply waits until the change has been gossiped. */
  | { readonly kind: 'deregister'; readonly id: string; readonly awaitSpread: boolean }
  | ({ readonly kind: 'set-mode'; readonly id: string; readonly awaitSpread: boolean } & ModeState)
  /** The status that a service reports for its TTL check, or the status of an alias's target. */
  | {
      readonly kind: 'report';
      readonly id: string;
      readonly check: string;
      readonly status: CheckStatus;
      readonly output: string;
    }
  /** Asks for the latest outputs of the checks of a local instance. */
  | { readonly kind: 'outputs'; readonly id: string }
  /** Passes the shared memory to which the main thread writes a heartbeat every `beatIntervalMs`. */
  | {
      readonly kind: 'watch-main';
      readonly beat: SharedArrayBuffer;
      readonly beatIntervalMs: number;
    };

export type RegistrarReply =
  | { readonly ok: true; readonly outputs: readonly CheckOutput[] }
  | { readonly ok: false; readonly error: ErrorRecord };

/** A request to run a function check on the main thread. */
export interface CheckRun {
  /** The id of the run, which its result refers to. */
  readonly run: number;
  readonly id: string;
  readonly check: string;
  readonly timeoutMs: number;
}

/** The result of a function check. It is ignored if it comes after the timeout. */
export interface CheckRunResult {
  readonly run: number;
  readonly status: CheckStatus;
  readonly output: string;
}

/** Reports that the registrar deregistered an instance whose check had been critical for too long. */
export interface Expiry {
  readonly id: string;
  readonly check: string;
  readonly criticalForMs: number;
}
