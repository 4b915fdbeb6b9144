/** A process that carries out a test's orders over IPC. Its program calls `takeOrders` of `take-orders.mjs`. */

import { Deferred } from '../../../src/utils/deferred.ts';
import type { ErrorRecord } from '../../../src/model/error.ts';
import { Child } from './child.ts';
import type { ChildOptions } from './child.ts';

interface Answer {
  readonly id: number;
  readonly value?: unknown;
  readonly error?: ErrorRecord | string;
}

/** The error with which an order has failed in the process. */
export class RemoteError extends Error {
  readonly record: ErrorRecord | undefined;

  constructor(error: ErrorRecord | string) {
    super(typeof error === 'string' ? error : `${error.code}: ${error.message}`);
    this.record = typeof error === 'string' ? undefined : error;
  }
}

export class OrderedChild extends Child {
  readonly #waiting = new Map<number, Deferred<unknown>>();
  #serial = 0;
  /** Resolves when the program takes orders. */
  readonly ready = this.#answerTo(0);

  constructor(options: Pick<ChildOptions, 'args' | 'prefix'>) {
    super({ ...options, command: process.execPath, ipc: true });
    this.process.on('message', (answer: Answer, socket) =>
      this.#take({ value: socket, ...answer }),
    );
    void this.#rejectAllAtEnd();
  }

  /** Calls a function of the program. Rejects if that throws, or if the process ends first. */
  order<Result = unknown>(order: string, ...args: readonly unknown[]): Promise<Result> {
    const id = (this.#serial += 1);
    this.process.send({ id, order, args }, (error) => {
      if (error !== null) void this.#rejectAllAtEnd();
    });
    return this.#answerTo(id) as Promise<Result>;
  }

  async #rejectAllAtEnd(): Promise<void> {
    await this.ended;
    const error = `the process ended\n${this.text()}`;
    for (const id of this.#waiting.keys()) this.#take({ id, error });
  }

  #answerTo(id: number): Promise<unknown> {
    const answer = new Deferred<unknown>();
    this.#waiting.set(id, answer);
    return answer.promise;
  }

  #take({ id, value, error }: Answer): void {
    if (error === undefined) this.#waiting.get(id)?.resolve(value);
    else this.#waiting.get(id)?.reject(new RemoteError(error));
    this.#waiting.delete(id);
  }
}
