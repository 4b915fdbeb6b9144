/** The socket that `createSocket` returns. */

import { connect, isIP } from 'node:net';
import type { Socket } from 'node:net';

import type { ServiceInstance } from '../../registry/api.ts';
import { Dial } from './dial.ts';
import type { Route } from './dial.ts';
import { Link } from './link.ts';
import { isUnderTls, onActivity } from './node-internals.ts';
import { RedialingSocket } from './redialing-socket.ts';

export class ChoosingSocket extends RedialingSocket {
  readonly #route: Route;
  #dial: Dial | undefined;
  #probe: Socket | undefined;
  #link: Link | undefined;
  /** Whether `close` was emitted before the handle had closed. */
  #isCloseEmitted = false;

  static {
    // Under TLS, `push` is not called. Without this, an answered write could not be told from one that came last.
    onActivity(this.prototype, (socket) => #link in socket && socket.#link?.listen());
  }

  constructor(route: Route) {
    super();
    this.#route = route;
  }

  get instance(): ServiceInstance | undefined {
    return this.#link?.instance;
  }

  override connect(...args: unknown[]): this {
    const listener = args.at(-1);
    if (typeof listener === 'function') this.once('connect', listener as () => void);
    if (!this.destroyed && (this.#dial ?? this.#link) !== undefined) return this;
    this.#link = undefined;
    this.prepareHandle();
    this.#dial = new Dial(this.#route, {
      canMove: () => !this.isAttempting || !isUnderTls(this),
      attempt: (instance) => this.#try(instance),
      fail: (error) => this.destroyNow(error),
    });
    return this;
  }

  protected attemptFailed(error: Error): void {
    this.#dial?.failed(error);
  }

  protected override destroyNow(...args: [error?: Error]): this {
    this.#dial?.close();
    this.#probe?.destroy();
    this.#link?.close();
    this.#dial = undefined;
    return super.destroyNow(...args);
  }

  override emit(event: string | symbol, ...args: unknown[]): boolean {
    if (event === 'connect' && this.#dial !== undefined) {
      const instance = this.#dial.connected();
      const { silences } = this.#route.router;
      this.#dial = undefined;
      this.#link = instance && new Link(this, instance, silences, (error) => this.#lose(error));
    } else if (event === 'close' && this.#isCloseEmitted) {
      this.#isCloseEmitted = false;
      return false;
    }
    return super.emit(event, ...args);
  }

  override push(chunk: unknown, encoding?: BufferEncoding): boolean {
    if (chunk !== null) this.#link?.listen();
    return super.push(chunk, encoding);
  }

  override _write(...args: Parameters<Socket['_write']>): void {
    this.#link?.wrote();
    super._write(...args);
  }

  override _writev(...args: Parameters<NonNullable<Socket['_writev']>>): void {
    this.#link?.wrote();
    super._writev?.(...args);
  }

  /**
   * A TLS socket keeps the handle that it was given, and a handle can make only one attempt. So if TLS is already on
   * top, and a second attempt may be needed, a probe connection first finds an address that accepts.
   */
  #try(instance: ServiceInstance): void {
    const { address, port } = instance;
    const dial = this.#dial;
    this.#probe?.destroy();
    if (!isUnderTls(this) || (isIP(address) !== 0 && dial?.hasAlternative !== true)) {
      return this.attemptAt(instance);
    }
    const probe = connect({ host: address, port });
    this.#probe = probe;
    probe.on('error', (error) => dial?.failed(error));
    probe.on('connect', () => {
      this.attemptAt({ address: probe.remoteAddress ?? address, port });
      probe.destroy();
    });
  }

  #lose(error: Error): void {
    if (!isUnderTls(this)) return void this.destroy(error);
    // The TLS socket repeats this error, but ends only at `close`. Until then, each of its writes would fail with a
    // second error, and libraries such as ioredis listen for only one.
    this.emit('error', error);
    this.destroy();
    this.emit('close', true);
    this.#isCloseEmitted = true;
  }
}
