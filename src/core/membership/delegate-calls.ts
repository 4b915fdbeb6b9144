/**
 * Asks the user's delegates whether to merge a remote state or to accept a node. The engine holds the state or the
 * node's alive message until the delegate's verdict arrives or the deadline passes.
 */

import type { DelegateRequest, Verdict } from './delegate-request.ts';
import type { PendingAlive } from './pending-alive.ts';
import type { StepScope } from '../step-scope.ts';

/** Maximum number of pending calls to delegates. A further call gets the default decision at once. */
export const delegateCallsMax = 1024;

/** Maximum size of the data held for pending delegate calls. A further call gets the default decision at once. */
export const delegateCallBytesMax = 64 * 1024 * 1024;

type Settle = (verdict: Verdict) => void;

interface PendingCall {
  readonly settle: Settle;
  readonly bytes: number;
}

export class DelegateCalls {
  /** The newest alive message of each node about which a delegate is being asked. */
  readonly pendingAlives = new Map<string, PendingAlive>();
  readonly #open = new Map<number, PendingCall>();
  #last = 0;
  #bytes = 0;

  get size(): number {
    return this.#open.size;
  }

  /**
   * Asks a delegate for a decision. `settle` is called exactly once and receives the decision. If
   * too many calls are pending, `settle` receives the default decision immediately. `bytes` is the approximate size of
   * the data held during the call.
   */
  ask(ctx: StepScope, request: DelegateRequest, bytes: number, settle: Settle): void {
    const { timeoutMs } = ctx.options.consults;
    if (this.#open.size >= delegateCallsMax || this.#bytes + bytes > delegateCallBytesMax) {
      ctx.noteThrottled('warn', 'too many calls of delegates are pending, so the default applies', {
        accept: ctx.options.consults.acceptOnTimeout,
      });
      return settle(defaultVerdict(ctx, 'too many open calls'));
    }
    this.#last += 1;
    this.#bytes += bytes;
    this.#open.set(this.#last, { settle, bytes });
    const deadlineAt = ctx.now + timeoutMs;
    ctx.outputs.push({ kind: 'consult', id: this.#last, consultation: request, deadlineAt });
    ctx.arm(timeoutMs, { kind: 'delegate-deadline', call: this.#last });
  }

  /** Handles the decision of a delegate. A decision that arrives too late is ignored. */
  settle(id: number, verdict: Verdict): void {
    const call = this.#open.get(id);
    if (call === undefined) return;
    this.#open.delete(id);
    this.#bytes -= call.bytes;
    call.settle(verdict);
  }

  /** Applies the default decision, because the delegate did not answer in time. */
  deadline(ctx: StepScope, id: number): void {
    if (!this.#open.has(id)) return;
    ctx.noteThrottled('warn', 'a delegate gave no verdict in time, the default applies', {
      accept: ctx.options.consults.acceptOnTimeout,
      timeoutMs: ctx.options.consults.timeoutMs,
    });
    this.settle(id, defaultVerdict(ctx, 'no verdict in time'));
  }
}

function defaultVerdict(ctx: StepScope, reason: string): Verdict {
  return ctx.options.consults.acceptOnTimeout ? { accept: true } : { accept: false, reason };
}
