/** Tracks the requests that were sent to the engine and have not been answered yet. */

import { FolkmootError } from '../../model/error.ts';
import { requestsPendingMax } from '../channel/port-protocol.ts';

interface PendingRequest<T, P> {
  resolve(value: T): void;
  reject(error: FolkmootError): void;
  readonly progress: ((progress: P) => void) | undefined;
}

/** The requests that await an answer of type `T`. `P` is the type of progress reports that may precede an answer. */
export class PendingRequests<T, P = never> {
  readonly #waiting = new Map<number, PendingRequest<T, P>>();
  /** The pending requests that do not count towards the limit. */
  #unlimited = 0;
  #nextId = 1;

  /** Sends a request under a new id. Rejects with `ERR_OVERLOAD` if too many requests are pending. */
  ask(put: (id: number) => void, progress?: (progress: P) => void): Promise<T> {
    if (this.#waiting.size - this.#unlimited >= requestsPendingMax) {
      const text = `${requestsPendingMax} commands wait for their answer already: await some of them first.`;
      return Promise.reject(new FolkmootError('ERR_OVERLOAD', text, { requestsPendingMax }));
    }
    return this.#send(put, progress);
  }

  /** Like {@link ask}, but the request neither counts towards the limit nor fails by it. Send only one at a time. */
  askUnlimited(put: (id: number) => void): Promise<T> {
    this.#unlimited += 1;
    return this.#send(put, undefined).finally(() => (this.#unlimited -= 1));
  }

  progress(id: number, progress: P): void {
    this.#waiting.get(id)?.progress?.(progress);
  }

  answer(id: number, value: T): void {
    this.#take(id)?.resolve(value);
  }

  refuse(id: number, error: FolkmootError): void {
    this.#take(id)?.reject(error);
  }

  /** Rejects all pending requests, because their answers will never come. */
  refuseAll(error: () => FolkmootError): void {
    for (const request of this.#waiting.values()) request.reject(error());
    this.#waiting.clear();
  }

  #send(put: (id: number) => void, progress: PendingRequest<T, P>['progress']): Promise<T> {
    return new Promise((resolve, reject) => {
      const id = this.#nextId;
      this.#nextId += 1;
      this.#waiting.set(id, { resolve, reject, progress });
      put(id);
    });
  }

  #take(id: number): PendingRequest<T, P> | undefined {
    const request = this.#waiting.get(id);
    this.#waiting.delete(id);
    return request;
  }
}
