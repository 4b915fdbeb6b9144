/** The socket that `connect` returns. */

import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

import type { ServiceInstance } from '../../registry/api.ts';
import type { Link } from './dial.ts';

type Callback = (error?: Error | null) => void;

/**
 * A duplex stream with the methods and events of `net.Socket` that client libraries use. It is not a `net.Socket`,
 * because a `net.Socket` ends with its first failed attempt. Data that is written early waits for the connection.
 */
export class ServiceSocket extends Duplex {
  readonly #destroyed = new AbortController();
  /** The latest call of each setter, to be repeated on the connection. */
  readonly #settings = new Map<string, (socket: Socket) => void>();
  #link: Link | undefined;
  #timeout: NodeJS.Timeout | undefined;

  /** @internal */
  constructor(dial: (signal: AbortSignal) => Promise<Link>) {
    super({ allowHalfOpen: false });
    dial(this.#destroyed.signal).then(
      // Leave the promise, so that an error in a `connect` listener is an uncaught exception, as with `net.Socket`.
      (link) => process.nextTick(() => this.#adopt(link)),
      (error: Error) => this.destroy(error),
    );
  }

  /** The instance at the other end; `undefined` until the socket has connected. */
  get instance(): ServiceInstance | undefined {
    return this.#link?.instance;
  }

  get connecting(): boolean {
    return this.#link === undefined && !this.destroyed;
  }

  get remoteAddress(): string | undefined {
    return this.#link?.socket.remoteAddress;
  }

  get remotePort(): number | undefined {
    return this.#link?.socket.remotePort;
  }

  /** Does nothing, because the socket is already connecting. Libraries such as `pg` call it with their own address. */
  connect(): this {
    return this;
  }

  setNoDelay(noDelay?: boolean): this {
    return this.#set('noDelay', (socket) => socket.setNoDelay(noDelay));
  }

  setKeepAlive(enable?: boolean, initialDelayMs?: number): this {
    return this.#set('keepAlive', (socket) => socket.setKeepAlive(enable, initialDelayMs));
  }

  ref(): this {
    return this.#set('ref', (socket) => socket.ref());
  }

  unref(): this {
    return this.#set('ref', (socket) => socket.unref());
  }

  /** Emits `timeout` after this long without activity, also while connecting. The value 0 turns the timeout off. */
  setTimeout(timeoutMs: number, listener?: () => void): this {
    clearTimeout(this.#timeout);
    if (listener !== undefined) this[timeoutMs > 0 ? 'once' : 'off']('timeout', listener);
    if (timeoutMs > 0 && this.connecting) {
      this.#timeout = setTimeout(() => this.emit('timeout'), timeoutMs).unref();
    }
    return this.#set('timeout', (socket) => socket.setTimeout(timeoutMs));
  }

  /** @internal */
  override _read(): void {
    this.#link?.socket.resume();
  }

  /** @internal */
  override _writev(chunks: { chunk: Buffer }[], callback: Callback): void {
    this.#whenConnected((link) => {
      link.setWaiting(true);
      link.socket.cork();
      for (const [index, { chunk }] of chunks.entries()) {
        link.socket.write(chunk, index === chunks.length - 1 ? callback : undefined);
      }
      link.socket.uncork();
    }, callback);
  }

  /** @internal */
  override _final(callback: Callback): void {
    this.#whenConnected(({ socket }) => socket.end(callback), callback);
  }

  /** @internal */
  override _destroy(error: Error | null, callback: Callback): void {
    clearTimeout(this.#timeout);
    this.#destroyed.abort(error ?? undefined);
    this.#link?.socket.destroy();
    callback(error);
  }

  #adopt(link: Link): void {
    const { socket } = link;
    if (this.destroyed) return void socket.destroy();
    this.#link = link;
    clearTimeout(this.#timeout);
    for (const apply of this.#settings.values()) apply(socket);
    socket.on('data', (chunk: Buffer) => {
      link.setWaiting(false);
      if (!this.push(chunk)) socket.pause();
    });
    socket.on('end', () => {
      this.push(null);
      // Like `net.Socket`, close at the end of the data even if nobody reads.
      this.read(0);
    });
    socket.on('timeout', () => this.emit('timeout'));
    socket.on('error', (error) => this.destroy(error));
    this.emit('connect');
    this.emit('ready');
  }

  /** Runs `work` with the connection. If there will be none, calls `onFailure` instead. */
  #whenConnected(work: (link: Link) => void, onFailure: Callback): void {
    if (this.#link !== undefined) return work(this.#link);
    const { signal } = this.#destroyed;
    const fail = (): void => onFailure(signal.reason as Error);
    signal.addEventListener('abort', fail);
    this.once('connect', () => {
      if (this.destroyed) return;
      signal.removeEventListener('abort', fail);
      this.#whenConnected(work, onFailure);
    });
  }

  #set(name: string, apply: (socket: Socket) => void): this {
    if (this.#link === undefined) this.#settings.set(name, apply);
    else apply(this.#link.socket);
    return this;
  }
}
