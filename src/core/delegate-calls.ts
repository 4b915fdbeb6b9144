/**
 * Asks the user's delegates whether to merge a remote state or to accept a node. The merge or the alive message waits
 * until the verdict arrives or the deadline passes.
 */

import type { DelegateRequest, Verdict } from './delegate-request.ts';
import type { StepScope } from './step-scope.ts';

/**
 * Calls that can wait for a verdict at once; beyond this, the default verdict applies
 * immediately.
 */
export const delegateCallsMax = 1024;

/** Bytes of the data held for these calls; beyond this, the default verdict applies too. */
export const delegateCallBytesMax = 64 * 1024 * 1024;

type Settle = (verdict: Verdict) => void;

interface PendingCall {
  readonly settle: Settle;
  readonly bytes: number;
}

export class DelegateCalls {
  readonly #open = new Map<number, PendingCall>();
  #last = 0;
  #bytes = 0;

  get size(): number {
    return this.#open.size;
  }

  /**
   * Asks a delegate. `settle` is called once with the verdict, immediately if too many calls
   * are open. `bytes` is the approximate size of the data held until then.
   */
  ask(ctx: StepScope, request: DelegateRequest, bytes: number, settle: Settle): void {
    const { timeoutMs } = ctx.options.consults;
    if (this.#open.size >= delegateCallsMax || this.#bytes + bytes > delegateCallBytesMax)
      return settle(defaultVerdict(ctx, 'too many open calls'));
    this.#last += 1;
    this.#bytes += bytes;
    this.#open.set(this.#last, { settle, bytes });
    ctx.outputs.push({ kind: 'consult', id: this.#last, consultation: request });
    ctx.arm(timeoutMs, { kind: 'delegate-deadline', call: this.#last });
  }

  /** Takes a delegate's verdict; one that comes too late has no effect. */
  settle(id: number, verdict: Verdict): void {
    const call = this.#open.get(id);
    if (call === undefined) return;
    this.#open.delete(id);
    this.#bytes -= call.bytes;
    call.settle(verdict);
  }

  /** Applies the default verdict, because none came in time. */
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
