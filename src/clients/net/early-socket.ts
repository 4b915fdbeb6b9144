/** The socket that `connect` returns. */

import { nextTick } from '../../system/tasks/next-turn.ts';
import { errorCode } from '../../utils/error-message.ts';
import type { FailedAttempt } from '../routing/upstream.ts';
import type { Route } from './dial.ts';
import { ChoosingSocket } from './choosing-socket.ts';

type Done = (error?: Error | null) => void;

const signsOfUse = ['error', 'connect', 'ready', 'data', 'readable', 'close'];

/**
 * A socket that connects at once. A library such as `pg` expects a socket that has not begun: it calls `connect()` at
 * any later time, and listens only from then on. So what happens while nobody uses the socket is reported later.
 */
export class EarlySocket extends ChoosingSocket {
  #isConnectUnheard = false;

  constructor(route: Route) {
    super(route);
    super.connect();
  }

  override connect(...args: unknown[]): this {
    if (this.#isConnectUnheard && !this.destroyed) {
      nextTick(() => {
        for (const event of ['connect', 'ready']) if (!this.destroyed) super.emit(event);
      });
    }
    this.#isConnectUnheard = false;
    return super.connect(...args);
  }

  override emit(event: string | symbol, ...args: unknown[]): boolean {
    if (event === 'connect') this.#isConnectUnheard = this.listenerCount(event) === 0;
    if (event !== 'error' || this.#isUsed()) return super.emit(event, ...args);
    this.#holdBack(args[0]);
    return false;
  }

  /** Released programs expect `ERR_NO_INSTANCE`, not the code of the last attempt. */
  protected override errorOf(failures: readonly FailedAttempt[], { upstream }: Route): Error {
    return upstream.noInstance(failures);
  }

  /** They also expect that error in the callback of a write that was waiting. */
  override _write(chunk: unknown, encoding: BufferEncoding, done: Done): void {
    super._write(chunk, encoding, this.#withCause(done));
  }

  override _writev(chunks: { chunk: unknown; encoding: BufferEncoding }[], done: Done): void {
    super._writev(chunks, this.#withCause(done));
  }

  #withCause(done: Done): Done {
    if (!this.connecting) return done;
    return (error) => done(errorCode(this.errored) === 'ERR_NO_INSTANCE' ? this.errored : error);
  }

  #isUsed(): boolean {
    return this.bytesWritten > 0 || signsOfUse.some((event) => this.listenerCount(event) > 0);
  }

  /** Emits the error for its first listener, unless `connect()` has begun again by then. */
  #holdBack(error: unknown): void {
    const onListener = (event: string | symbol): void => {
      if (event !== 'error') return;
      this.off('newListener', onListener);
      nextTick(() => this.errored === error && super.emit('error', error));
    };
    this.on('newListener', onListener);
  }
}
