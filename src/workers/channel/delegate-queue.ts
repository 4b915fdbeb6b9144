/**
 * Paces the calls of the delegates `merge` and `alive`. A quick delegate gets each question at once. One that blocks
 * gets a single question in each turn of the event loop, so that timers and member events do not wait for all of them.
 */

import type { DelegateRequest } from '../../core/membership/delegate-request.ts';
import { processNow } from '../../system/process-now.ts';
import { sliceMs } from '../../system/sliced-queue.ts';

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
    if (this.#sliceEndsAt === undefined) {
      this.#beginSlice();
      question.ask();
    } else if (isOpen(question)) {
      this.#waiting.push(question);
      this.#askUntil(this.#sliceEndsAt);
    }
  }

  clear(): void {
    this.#waiting = [];
  }

  #beginSlice(): number {
    setImmediate(() => {
      this.#sliceEndsAt = undefined;
      this.#waiting = this.#waiting.filter(isOpen);
      if (this.#waiting.length > 0) this.#askUntil(this.#beginSlice());
    });
    this.#sliceEndsAt = processNow() + sliceMs;
    return this.#sliceEndsAt;
  }

  #askUntil(endsAt: number): void {
    while (this.#waiting.length > 0 && processNow() < endsAt) this.#take()?.ask();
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
  return processNow() < deadlineAt;
}
