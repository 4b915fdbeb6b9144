/** Obeys a server that asks its client to wait, by the HTTP header `Retry-After` (RFC 9110, 10.2.3). */

import type { IncomingMessage } from 'node:http';

/** Maximum wait. Without a limit, one wrong header could cut a process off from its server for good. */
export const retryAfterMsMax = 300_000;

export class RetryAfter {
  readonly #now: () => number;
  #endsAt = -Infinity;
  #request = '';

  /** `now` is a monotonic clock in milliseconds. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /** Starts the wait, if the response asks for one. */
  note({ statusCode, headers }: Pick<IncomingMessage, 'statusCode' | 'headers'>): void {
    if (statusCode !== 429 && statusCode !== 503) return;
    const { 'retry-after': asked = '', date = '' } = headers;
    // Compare a date with the server's own clock, because this machine's clock can differ.
    const askedMs = /^\d+$/.test(asked)
      ? 1_000 * Number(asked)
      : Date.parse(asked) - (Date.parse(date) || Date.now());
    if (!(askedMs > 0)) return;
    const waitMs = Math.min(askedMs, retryAfterMsMax);
    this.#endsAt = Math.max(this.#endsAt, this.#now() + waitMs);
    this.#request = `answered ${statusCode}, and asked to wait ${Math.ceil(waitMs / 1_000)} s`;
  }

  get leftMs(): number {
    return Math.max(0, this.#endsAt - this.#now());
  }

  /** Throws during the wait. The caller fails at once instead of waiting, so that nothing delays its shutdown. */
  assertOver(server: string, Failure: new (message: string) => Error = Error): void {
    if (this.leftMs > 0) throw new Failure(`${server} ${this.#request}`);
  }
}
