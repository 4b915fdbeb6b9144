/**
 * A `net.Socket` that can try one address after another. Node.js makes each attempt, on the socket's own handle. Until
 * an attempt succeeds, the program sees one socket that is connecting, with its writes, settings and timeout.
 */

import dns from 'node:dns';
import { isIP, Socket } from 'node:net';
import type { LookupFunction } from 'node:net';

import { keepStreamState } from './node-internals.ts';

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

export abstract class RedialingSocket extends Socket {
  /** Where the current handle connects to. `undefined` while the handle is unused, and after it has connected. */
  #endpoint: Endpoint | undefined;
  /** Where the previous handle connected to, until that handle has closed. */
  #closing: Endpoint | undefined;
  /** The attempt that waits for the previous handle to close. */
  #next: Endpoint | undefined;
  /** Whether an attempt has been given up since the socket began to connect. */
  #isRedial = false;
  #isRef = true;
  /** The program's timeout. Node.js would restart it with each attempt. */
  #timeout: { readonly ms: number; dueAt: number | undefined } | undefined;

  static {
    keepStreamState(this.prototype);
  }

  /** Called in place of `destroy` when an attempt has failed. */
  protected abstract attemptFailed(error: Error): void;

  /** Whether the current handle has been used for an attempt. */
  protected get isAttempting(): boolean {
    return this.#endpoint !== undefined;
  }

  /** Gives the socket a handle, and the state `connecting`. The look-up never answers, so nothing is sent. */
  protected prepareHandle(): void {
    this.#endpoint = undefined;
    super.connect({ port: 0, lookup: () => undefined });
    if (!this.#isRef) super.unref();
  }

  /** Ends the current attempt, if there is one, and connects to `endpoint`. */
  protected attemptAt(endpoint: Endpoint): void {
    if (this.#endpoint !== undefined) {
      this.#closing = this.#endpoint;
      this.#isRedial = true;
      this._destroy(null, () => undefined);
      this.prepareHandle();
    }
    // Node.js reports the cancelled attempt while its handle closes, and expects the socket to be connecting then.
    if (this.#closing !== undefined) return void (this.#next = endpoint);
    const current = { address: endpoint.address, port: endpoint.port };
    const lookup: LookupFunction = (host, options, callback) => {
      dns.lookup(host, options, (...result) => {
        if (this.#endpoint === current) callback(...result);
      });
    };
    this.#endpoint = current;
    super.connect({ host: current.address, port: current.port, lookup });
    if (!this.#isRedial) return;
    const dueAt = this.#timeout?.dueAt;
    this.#rearm(dueAt === undefined ? 0 : Math.max(1, Math.ceil(dueAt - performance.now())));
  }

  override emit(event: string | symbol, ...args: unknown[]): boolean {
    if (event === 'connect' && this.#endpoint !== undefined) {
      this.#endpoint = undefined;
      if (this.#isRedial) this.#rearm(this.#timeout?.ms ?? 0);
      this.#isRedial = false;
    } else if (event === 'timeout' && this.#timeout !== undefined) {
      this.#timeout.dueAt = undefined;
    } else if (event === 'close' && this.#closing !== undefined && args[0] !== true) {
      const next = this.#next;
      this.#closing = this.#next = undefined;
      if (next !== undefined && !this.destroyed) this.attemptAt(next);
      return false;
    }
    return super.emit(event, ...args);
  }

  override destroy(...args: [error?: Error]): this {
    const [error] = args;
    const endpoint = this.#closing ?? this.#endpoint;
    if (this.destroyed || !error || !endpoint || !isFailureOf(endpoint, error)) {
      return this.destroyNow(...args);
    }
    Object.assign(this, { connecting: true });
    if (this.#closing === undefined) this.attemptFailed(error);
    return this;
  }

  /** Destroys the socket, whatever the error is. */
  protected destroyNow(...args: [error?: Error]): this {
    this.#endpoint = this.#next = this.#timeout = undefined;
    return super.destroy(...args);
  }

  override setTimeout(ms: number, listener?: () => void): this {
    super.setTimeout(ms, listener);
    this.#timeout = ms > 0 ? { ms, dueAt: performance.now() + ms } : undefined;
    return this;
  }

  override ref(): this {
    this.#isRef = true;
    return super.ref();
  }

  override unref(): this {
    this.#isRef = false;
    return super.unref();
  }

  /** Lets the program's timeout expire after `ms`, without changing its setting. */
  #rearm(ms: number): void {
    const timeout = this.#timeout;
    if (timeout === undefined) return;
    this.setTimeout(ms);
    this.#timeout = timeout;
    Object.assign(this, { timeout: timeout.ms });
  }
}

/** Tells Node's report of a failed attempt from an error that the program passes, such as that of another socket. */
function isFailureOf(endpoint: Endpoint, error: unknown): boolean {
  // Node.js tries all addresses of a host name.
  const { errors, syscall, hostname, address, port } = error as Record<string, unknown>;
  if (Array.isArray(errors)) return isFailureOf(endpoint, errors[0] ?? {});
  if (syscall === 'getaddrinfo') return hostname === endpoint.address;
  if (syscall !== 'connect' || port !== endpoint.port) return false;
  return address === endpoint.address || isIP(endpoint.address) === 0;
}
