/**
 * The undici handlers for one attempt of a request. Undici has a legacy and a current handler interface. An attempt
 * uses the same interface as the caller, because converting would parse and encode all response headers again.
 */

import type { Dispatcher } from 'undici';

import { Attempt } from './attempt.ts';
import type { Handler } from './legacy-handlers.ts';

type Controller = Dispatcher.DispatchController;
type ArgumentsOf<Method extends keyof Handler> = Parameters<NonNullable<Handler[Method]>>;
type Headers = ArgumentsOf<'onResponseStart'>[2];

/** Implements undici's current handler interface. Undici 8 supports no other interface. */
export class CurrentAttempt extends Attempt implements Handler {
  onRequestStart(controller: Controller): void {
    this.connected(controller);
  }

  onRequestUpgrade(...[, status, headers, socket]: ArgumentsOf<'onRequestUpgrade'>): void {
    if (!this.receive()) return;
    this.owner.upgraded(this);
    this.owner.handler.onRequestUpgrade?.(this.owner.control, status, headers, socket);
  }

  onResponseStart(_controller: Controller, status: number, headers: Headers, text?: string): void {
    const { owner } = this;
    if (!this.receive() || !owner.answered(this, status)) return;
    owner.notify(() => owner.handler.onResponseStart?.(owner.control, status, headers, text));
  }

  onResponseData(_controller: Controller, chunk: Buffer): void {
    if (this.receive()) this.owner.handler.onResponseData?.(this.owner.control, chunk);
  }

  onResponseEnd(_controller: Controller, trailers: Headers): void {
    this.completed(() => this.owner.handler.onResponseEnd?.(this.owner.control, trailers));
  }

  onResponseError(_controller: unknown, error: Error): void {
    this.broke(error);
  }
}

/**
 * Implements undici's legacy handler interface. In undici 7 and earlier, `request()` and `fetch()` need it.
 * A method returns `false` to pause the response.
 */
export class LegacyAttempt extends Attempt implements Handler {
  onConnect(abort: (reason?: Error) => void): void {
    this.connected({ abort });
  }

  onUpgrade(...response: ArgumentsOf<'onUpgrade'>): void {
    if (!this.receive()) return;
    this.owner.upgraded(this);
    this.owner.handler.onUpgrade?.(...response);
  }

  onHeaders(status: number, headers: Buffer[], resume: () => void, text: string): boolean {
    const { owner } = this;
    if (!this.receive() || !owner.answered(this, status)) return true;
    return owner.notify(() => owner.handler.onHeaders?.(status, headers, resume, text) !== false);
  }

  onData(chunk: Buffer): boolean {
    return !this.receive() || this.owner.handler.onData?.(chunk) !== false;
  }

  onComplete(trailers: string[] | null): void {
    this.completed(() => this.owner.handler.onComplete?.(trailers));
  }

  onError(error: Error): void {
    this.broke(error);
  }
}
