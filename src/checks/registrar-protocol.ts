/** The messages between the main thread and the registrar, which manages services and checks in the worker thread. */

import type { CheckOutcome } from '../machines/check-machine.ts';
import type { KindFrom } from '../model/checks/check-kinds.ts';
import type { ErrorRecord } from '../model/error.ts';
import type { PendingResult } from '../model/checks/pending-result.ts';
import type { CheckStatus } from '../model/services/service.ts';
import type { OutputsResponse } from '../model/services/status-history.ts';
import type { CheckProbe, ModeState, RegistrationSpec } from './check-spec.ts';

export type RegistrarRequest =
  /**
   * Registers and deregisters instances, all or none. A registration replaces the one with the same id. Unchanged checks
   * keep running. A changed check keeps its old status until it has its first result.
   */
  | {
      readonly kind: 'change-together';
      readonly registrations: readonly RegistrationSpec[];
      readonly removed: readonly string[];
    }
  /** `change-together` for one instance. Only a process of 0.17.0 that shares this node sends it. */
  | { readonly kind: 'register'; readonly registration: RegistrationSpec }
  /** With `awaitSpread`, the reply is sent only after the change has been gossiped to other nodes. */
  | { readonly kind: 'deregister'; readonly id: string; readonly awaitSpread: boolean }
  | ({ readonly kind: 'set-mode'; readonly id: string; readonly awaitSpread: boolean } & ModeState)
  /** Changes {@link RegistrationSpec.isNeeded}. */
  | { readonly kind: 'set-needed'; readonly id: string; readonly isNeeded: boolean }
  /** Sets the status of a TTL check or an alias check. These checks get their status from outside. */
  | {
      readonly kind: 'report';
      readonly id: string;
      readonly check: string;
      readonly status: CheckStatus;
      readonly output: string;
    }
  /** Asks for the latest outputs of the checks of a local instance. */
  | { readonly kind: 'outputs'; readonly id: string }
  /**
   * Waits for new statuses of checks, and returns them before they are published. After the first such request, each
   * new status waits for a limited time, so that the main thread can store it.
   */
  | { readonly kind: 'take-results' }
  /** Publishes the statuses that `take-results` has returned. */
  | { readonly kind: 'release-results' }
  /** Gives the registrar the default certificate authorities of the main thread, in PEM. */
  | { readonly kind: 'trust'; readonly authorities: readonly string[] }
  /** Gives the registrar the shared memory in which the main thread writes a heartbeat every `beatIntervalMs`. */
  | {
      readonly kind: 'watch-main';
      readonly beat: SharedArrayBuffer;
      readonly beatIntervalMs: number;
    };

export type RegistrarReply =
  | ({ readonly ok: true; readonly held?: readonly PendingResult[] } & OutputsResponse)
  | { readonly ok: false; readonly error: ErrorRecord };

export function failure(
  code: ErrorRecord['code'],
  message: string,
  details: ErrorRecord['details'],
): { readonly ok: false; readonly error: ErrorRecord } {
  return { ok: false, error: { code, message, details } };
}

/** A request to the main thread to run a check that is a user's function. */
export interface CheckRun {
  /** The id of this run. The result carries the same id. */
  readonly run: number;
  readonly id: string;
  readonly check: string;
  readonly timeoutMs: number;
  /** A network check to run instead of a function, because it may need a preload. */
  readonly probe?: Extract<CheckProbe, { kind: KindFrom<'network'> }>;
}

/** The result of a check function that ran on the main thread. A result that arrives after the timeout is ignored. */
export interface CheckRunResult extends CheckOutcome {
  readonly run: number;
}

/** Reports that the registrar deregistered an instance whose check had been critical for too long. */
export interface Expiry {
  readonly id: string;
  readonly check: string;
  readonly criticalForMs: number;
}
