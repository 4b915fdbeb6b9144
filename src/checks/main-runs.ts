/** Asks the main thread to run checks that are user functions, because a function cannot be sent to another thread. */

import type { CheckOutcome } from '../machines/check-machine.ts';
import { untilAborted } from '../system/tasks/until-aborted.ts';
import type { CheckRun, CheckRunResult } from './registrar-protocol.ts';

/**
 * Asks the main thread to run checks. Each check has at most one unanswered request, so that requests do not pile up
 * while the main thread is blocked.
 */
export class MainRuns {
  readonly #post: (run: CheckRun) => void;
  readonly #unanswered = new Map<number, (outcome: CheckOutcome) => void>();
  /** Each check's unanswered run, as a promise that resolves when the main thread answers. */
  readonly #last = new Map<string, Promise<CheckOutcome>>();
  #runs = 0;

  constructor(post: (run: CheckRun) => void) {
    this.#post = post;
  }

  /** Runs a check on the main thread. Never rejects. If `signal` aborts the wait, the result is critical. */
  async run(what: Omit<CheckRun, 'run'>, signal: AbortSignal): Promise<CheckOutcome> {
    const key = JSON.stringify([what.id, what.check]);
    const earlier = this.#last.get(key);
    if (earlier !== undefined) {
      // The previous run timed out, but the main thread has not answered yet. Wait for that answer before asking again.
      await untilAborted(earlier, signal).catch(() => noAnswer);
      if (signal.aborted) return noAnswer;
    }
    const answer = this.#ask(what);
    this.#last.set(key, answer);
    void answer.then(() => {
      if (this.#last.get(key) === answer) this.#last.delete(key);
    });
    return untilAborted(answer, signal).catch(() => noAnswer);
  }

  answered({ run, ...outcome }: CheckRunResult): void {
    this.#unanswered.get(run)?.(outcome);
    this.#unanswered.delete(run);
  }

  #ask(what: Omit<CheckRun, 'run'>): Promise<CheckOutcome> {
    this.#runs += 1;
    const run = this.#runs;
    return new Promise((resolve) => {
      this.#unanswered.set(run, resolve);
      this.#post({ run, ...what });
    });
  }
}

const noAnswer: CheckOutcome = { status: 'critical', output: 'no answer from the main thread' };
