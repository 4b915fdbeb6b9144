/**
 * Paces the calls of the delegates `merge` and `alive`. A quick delegate gets each question at once. One that blocks
 * gets a slice of each turn of the event loop, so that a backlog cannot freeze the process.
 */

import { inNextTurn } from '../../system/tasks/next-turn.ts';
import type { DelegateRequest } from '../../core/membership/delegate-request.ts';
import { hasCome, processNow } from '../../system/time/process-now.ts';

/** The slice is long, because a busy event loop has few turns before the questions expire. */
const sliceMs = 1_000;

interface Question {
  readonly kind: DelegateRequest['kind'];
  /** When the engine stops waiting for the verdict. */
  readonly deadlineAt: number;
  /** Calls the delegate. Must not throw. */
  ask(): void;
}

export class DelegateQueue {
  /** The engine limits the number of open questions, and each turn removes the expired ones. */
  #waiting: Question[] = [];
  #sliceEndsAt: number | undefined;

  add(question: Question): void {
    if (this.#sliceEndsAt === undefined) return this.#ask(question);
    this.#waiting.push(question);
    this.#askWaiting();
  }

  clear(): void {
    this.#waiting = [];
  }

  #askWaiting(): void {
    while (processNow() < (this.#sliceEndsAt ?? Infinity)) {
      const question = this.#take();
      if (question === undefined) return;
      if (isOpen(question)) this.#ask(question);
    }
  }

  #ask(question: Question): void {
    this.#sliceEndsAt ??= this.#beginSlice(question);
    question.ask();
  }

  /** Returns the end of the slice. The verdicts are sent only then, so it lies well before the deadline. */
  #beginSlice({ deadlineAt }: Question): number {
    inNextTurn(() => {
      this.#sliceEndsAt = undefined;
      this.#waiting = this.#waiting.filter(isOpen);
      this.#askWaiting();
    });
    const now = processNow();
    return now + Math.min(sliceMs, (deadlineAt - now) / 2);
  }

  /**
   * Takes the newest question, because in a backlog the oldest would expire during the call, and nobody would get in.
   * `alive` goes first, because it completes a join that `merge` has allowed.
   */
  #take(): Question | undefined {
    const index = this.#waiting.findLastIndex(({ kind }) => kind === 'alive');
    return index === -1 ? this.#waiting.pop() : this.#waiting.splice(index, 1)[0];
  }
}

function isOpen({ deadlineAt }: Question): boolean {
  return !hasCome(deadlineAt);
}
