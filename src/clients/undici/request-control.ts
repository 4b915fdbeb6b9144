/** The undici controller with which a caller aborts, pauses or resumes a request, across all its attempts. */

import { errors } from 'undici';
import type { Dispatcher } from 'undici';

type Controller = Dispatcher.DispatchController;

interface Aborted {
  /** Called once, when the caller aborts the request. */
  aborted(reason: Error): void;
}

/**
 * Forwards `abort`, `pause` and `resume` to the attempt that delivers the response. If the response has not begun yet,
 * this class remembers an abort or a pause, and forwards it when the response begins.
 */
export class RequestControl implements Controller {
  #attempt: Controller | undefined;
  #isPaused = false;
  #reason: Error | null = null;
  readonly #request: Aborted;

  constructor(request: Aborted) {
    this.#request = request;
  }

  set attempt(attempt: Controller | undefined) {
    this.#attempt = attempt;
    if (attempt === undefined) return;
    if (this.#reason !== null) attempt.abort(this.#reason);
    else if (this.#isPaused) attempt.pause();
  }

  get aborted(): boolean {
    return this.#reason !== null;
  }

  get paused(): boolean {
    return this.#isPaused;
  }

  get reason(): Error | null {
    return this.#reason;
  }

  get rawHeaders(): NonNullable<Controller['rawHeaders']> | null {
    return this.#attempt?.rawHeaders ?? null;
  }

  /** Replaces the raw response headers. Interceptors that change a response use this setter. */
  set rawHeaders(headers: NonNullable<Controller['rawHeaders']> | null) {
    if (this.#attempt !== undefined) this.#attempt.rawHeaders = headers;
  }

  get rawTrailers(): NonNullable<Controller['rawTrailers']> | null {
    return this.#attempt?.rawTrailers ?? null;
  }

  set rawTrailers(trailers: NonNullable<Controller['rawTrailers']> | null) {
    if (this.#attempt !== undefined) this.#attempt.rawTrailers = trailers;
  }

  abort(reason?: Error): void {
    if (this.#reason !== null) return;
    this.#reason = reason ?? new errors.RequestAbortedError();
    if (this.#attempt !== undefined) this.#attempt.abort(this.#reason);
    this.#request.aborted(this.#reason);
  }

  pause(): void {
    this.#isPaused = true;
    this.#attempt?.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#attempt?.resume();
  }
}
