/** Holds the current connection of a client, and replaces that connection when it is lost. */

import { FolkmootError } from '../../../model/error.ts';
import { inBackground } from '../../../system/requests/background.ts';
import { connectionError } from './dial.ts';
import { RpcConnection } from './rpc-connection.ts';
import type { ResolvedRpcOptions } from './rpc-options.ts';

export class Link {
  readonly #options: ResolvedRpcOptions;
  readonly #closing = new AbortController();
  /** One callback per open stream. Closing the client calls every callback. */
  readonly #followers = new Set<() => void>();
  #connection: Promise<RpcConnection> | undefined;
  /** The latest connection that was opened successfully. */
  #opened: RpcConnection | undefined;

  constructor(options: ResolvedRpcOptions) {
    this.#options = options;
  }

  /** Calls `follower` when the client is closed. To remove the callback, call `unfollow`. */
  follow(follower: () => void): void {
    this.#followers.add(follower);
  }

  unfollow(follower: () => void): void {
    this.#followers.delete(follower);
  }

  get reconnects(): boolean {
    return this.#options.reconnect;
  }

  /**
   * Resolves to the current connection. The first call opens the connection. A lost connection is replaced only if the
   * option `reconnect` is set.
   */
  async connected(signal?: AbortSignal): Promise<RpcConnection> {
    const { signal: closing } = this.#closing;
    closing.throwIfAborted();
    const last = this.#connection;
    const present = await last?.catch(() => undefined);
    closing.throwIfAborted();
    if (present?.loss === undefined && present !== undefined) return present;
    if (present?.loss !== undefined && !this.#options.reconnect) throw present.loss;
    // Several callers may have awaited the same failed connection. Only the first caller opens a new connection.
    if (this.#connection === last || this.#connection === undefined) {
      this.#connection = inBackground(() => this.#dial(signal));
    }
    return this.#connection;
  }

  /** Ends the open connection as if it were lost. */
  hangUp(reason: string): void {
    this.#opened?.close(connectionError(this.#options.address, reason));
  }

  async close(): Promise<void> {
    if (!this.#closing.signal.aborted) {
      const text = 'This RPC client is closed. Create a new one.';
      this.#closing.abort(new FolkmootError('ERR_STATE', text, { state: 'closed' }));
      for (const follower of this.#followers) follower();
    }
    const connection = await this.#connection?.catch(() => undefined);
    connection?.close(this.#closing.signal.reason as FolkmootError);
  }

  async #dial(signal: AbortSignal | undefined): Promise<RpcConnection> {
    const { signal: closing } = this.#closing;
    const either = signal === undefined ? closing : AbortSignal.any([closing, signal]);
    this.#opened = await RpcConnection.dial(this.#options, either);
    return this.#opened;
  }
}
