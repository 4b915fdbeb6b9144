/**
 * Starts the runs of a check by the rules of the state `round` of `checkMachine`. That state takes nine transitions and
 * three child actors for each run, which costs more than an HTTP request. A property test demands that both agree.
 */

import {
  failedRun,
  failedTurn,
  isStarting,
  jittered,
  judged,
  timedOutRun,
} from '../machines/check-machine.ts';
import type { CheckMachineContext, Judged } from '../machines/check-machine.ts';
import type { TimerFunctions } from './host-clock.ts';

export interface CheckScheduleOptions {
  readonly clock: TimerFunctions;
  /** Returns the current context of the check's machine. */
  readonly context: () => CheckMachineContext;
  /** Resolves when a run may start. */
  readonly turn: (signal: AbortSignal) => Promise<void>;
  readonly run: (signal: AbortSignal) => Promise<unknown>;
  /** Returns the delay before the next retry of a check that has never passed. */
  readonly retryMs: () => number;
  /** Passes the result of a run to the machine. */
  readonly send: (result: Judged) => void;
}

export class CheckSchedule {
  readonly #options: CheckScheduleOptions;
  #state: 'new' | 'started' | 'stopped' = 'new';
  /** The timers that make the next run due. It is due if there are none. */
  #dueTimers: unknown[] = [];
  #timeout: unknown;
  /** Aborts the run that has no result yet. */
  #pending: AbortController | undefined;

  constructor(options: CheckScheduleOptions) {
    this.#options = options;
  }

  /** Idempotent. */
  start(): void {
    if (this.#state !== 'new') return;
    this.#state = 'started';
    this.#beginIfDue();
  }

  /** Aborts the run in progress, whose result is then ignored. Idempotent. */
  stop(): void {
    this.#state = 'stopped';
    this.#clearDueTimers();
    this.#endRun()?.abort();
  }

  /** The next run starts when the last one has a result and the interval has passed. */
  #beginIfDue(): void {
    if (this.#state !== 'started' || this.#pending || this.#dueTimers.length > 0) return;
    this.#dueAfter(jittered(this.#options.context()));
    this.#pending = new AbortController();
    void this.#takeTurn(this.#pending.signal);
  }

  async #takeTurn(signal: AbortSignal): Promise<void> {
    try {
      await this.#options.turn(signal);
    } catch (error) {
      if (!signal.aborted) this.#finish(failedTurn(error));
      return;
    }
    if (!signal.aborted) await this.#run(signal);
  }

  async #run(signal: AbortSignal): Promise<void> {
    const { clock, context, run } = this.#options;
    this.#timeout = clock.setTimeout(() => {
      this.#endRun()?.abort();
      this.#finish(timedOutRun(context()));
    }, context().timeoutMs);
    let result: Judged;
    try {
      result = judged(await run(signal));
    } catch (error) {
      result = failedRun(error);
    }
    if (!signal.aborted) this.#finish(result);
  }

  #finish(result: Judged): void {
    const { context, retryMs, send } = this.#options;
    this.#endRun();
    send(result);
    if (this.#dueTimers.length > 0 && isStarting(context())) this.#dueAfter(retryMs());
    this.#beginIfDue();
  }

  #endRun(): AbortController | undefined {
    const pending = this.#pending;
    if (this.#timeout !== undefined) this.#options.clock.clearTimeout(this.#timeout);
    this.#timeout = undefined;
    this.#pending = undefined;
    return pending;
  }

  #dueAfter(ms: number): void {
    const timer = this.#options.clock.setTimeout(() => {
      this.#clearDueTimers();
      this.#beginIfDue();
    }, ms);
    this.#dueTimers.push(timer);
  }

  #clearDueTimers(): void {
    for (const timer of this.#dueTimers) this.#options.clock.clearTimeout(timer);
    this.#dueTimers = [];
  }
}
