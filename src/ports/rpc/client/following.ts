/** A stream that a client subscribes to. The stream can restart after a lost connection. */

import { backOffMs } from '../../../utils/back-off.ts';
import { FolkmootError } from '../../../model/error.ts';
import type { ValueShape } from '../../../wire/shape.ts';
import { reconnectBackOff } from '../limits.ts';
import type { Link } from './link.ts';
import { callOf } from './rpc-connection.ts';
import type { Call, RpcConnection } from './rpc-connection.ts';

export interface FollowOptions<T> {
  /** Creates the RPC request that starts the stream. */
  call(this: void): Call<unknown>;
  readonly shape: ValueShape<T>;
  /** Called when the agent accepts the stream, before the first record. Not called again when the stream restarts. */
  readonly agreed?: (() => void) | undefined;
  record(this: void, value: T): void;
  /** Called when the stream has failed permanently. No restart follows. */
  ended(this: void, error: unknown): void;
  /** Called when the client is closed. */
  closed(this: void): void;
  /** Whether the agent's command `stop` can end this stream. Only such streams restart after a reconnection. */
  readonly isStoppable: boolean;
}

export class Following<T> {
  readonly #link: Link;
  readonly #options: FollowOptions<T>;
  #stream: { readonly connection: RpcConnection; readonly seq: number } | undefined;
  #retry: NodeJS.Timeout | undefined;
  #failures = 0;
  #hasBegun = false;
  #hasEnded = false;
  #isAgreed = false;

  constructor(link: Link, options: FollowOptions<T>) {
    this.#link = link;
    this.#options = options;
    link.follow(this.#onClosing);
    void this.#begin(); // Never rejects.
  }

  /** Ends the stream and cancels any planned restart. This method calls neither `ended` nor `closed`. */
  stop(): void {
    this.#hasEnded = true;
    clearTimeout(this.#retry);
    this.#link.unfollow(this.#onClosing);
    this.#leave();
  }

  readonly #onClosing = (): void => {
    this.stop();
    this.#options.closed();
  };

  async #begin(): Promise<void> {
    const { call, shape, isStoppable } = this.#options;
    try {
      const connection = await this.#link.connected();
      if (this.#hasEnded) return;
      const lost = (error: FolkmootError): void => this.#lost(error);
      // The first records can arrive in the same TCP segment as the agent's response. The listener then gets these
      // records before the `await` below returns.
      const listener = { shape, record: (value: T) => this.#record(value), lost };
      const seq = await connection.open(call(), listener);
      this.#agree();
      this.#stream = { connection, seq };
      this.#hasBegun = isStoppable;
      this.#failures = 0;
      // If `stop()` was called before the agent accepted the stream, tell the agent now to end the stream.
      if (this.#hasEnded) this.#leave();
    } catch (error) {
      this.#lost(error);
    }
  }

  #record(value: T): void {
    this.#agree();
    this.#options.record(value);
  }

  #agree(): void {
    if (this.#isAgreed) return;
    this.#isAgreed = true;
    if (!this.#hasEnded) this.#options.agreed?.();
  }

  #lost(error: unknown): void {
    this.#stream = undefined;
    if (this.#hasEnded) return;
    if (!this.#hasBegun || !this.#link.reconnects || !isPassing(error)) {
      this.stop();
      this.#options.ended(error);
      return;
    }
    this.#failures += 1;
    // `#begin` never rejects, so no `catch` is needed.
    this.#retry = setTimeout(() => void this.#begin(), backOffMs(this.#failures, reconnectBackOff));
  }

  #leave(): void {
    const stream = this.#stream;
    this.#stream = undefined;
    if (stream === undefined) return;
    const { connection, seq } = stream;
    connection.forget(seq);
    if (!this.#options.isStoppable || !connection.isOpen) return;
    // Ignore a failure of `stop`. If the agent is gone, the stream has ended anyway.
    connection.request(callOf('stop', { Stop: seq })).catch(() => undefined);
  }
}

/** Whether an error is transient, so that a retry may succeed. A refusal by the agent is not transient. */
function isPassing(error: unknown): boolean {
  if (!FolkmootError.is(error)) return false;
  return error.code === 'ERR_RPC_CONNECTION' || error.code === 'ERR_TIMEOUT';
}
