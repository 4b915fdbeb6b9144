/** The connection to one RPC client. Processes its MessagePack input in order, and limits its buffered output. */

import type { Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { BehaviorSubject, first } from 'rxjs';

import { errorMessage } from '../../../utils/error-message.ts';
import { rpcLimits } from '../limits.ts';
import { ValueReader } from '../value-reader.ts';
import { ClientOutput } from './client-output.ts';
import type { OutputKind } from './client-output.ts';
import type { BufferBudget, Holder } from './buffer-budget.ts';
import { Session } from './session.ts';
import type { SessionOptions } from './session.ts';

export interface ConnectionOptions extends Omit<
  SessionOptions,
  'send' | 'sendRecord' | 'caughtUp$'
> {
  readonly socket: Socket;
  readonly budget: BufferBudget;
  /** Called when the server drops a stream record because the client is not reading. */
  dropped(): void;
  /** Called when the server disconnects the client, for example because of invalid data or a timeout. */
  refused(reason: string): void;
}

/** How long the pipelined requests of one client may run before other clients get a turn. */
const sliceMs = 10;

export class ClientConnection implements Holder {
  readonly #socket: Socket;
  readonly #options: ConnectionOptions;
  readonly #session: Session;
  readonly #output: ClientOutput;
  /** Emits on subscription, and whenever the kernel has accepted some of the output. */
  readonly #sent = new BehaviorSubject<void>(undefined);
  readonly #values = new ValueReader();
  readonly #handshake: NodeJS.Timeout;
  #grace: NodeJS.Timeout | undefined;
  #bufferedBytes = 0;
  #isWorking = false;
  /** Whether the client has ended its side of the connection. */
  #isFinished = false;
  /** Whether the server has ended the connection. After that, nothing is read or written. */
  #isOver = false;

  constructor(options: ConnectionOptions) {
    const { socket } = options;
    this.#options = options;
    this.#socket = socket;
    this.#output = new ClientOutput(socket, () => {
      this.#account();
      this.#sent.next();
    });
    this.#session = new Session({
      ...options,
      send: (parts) => this.#write('answers', parts),
      sendRecord: (parts, isRequired) => {
        if (!isRequired && this.#isBehind) options.dropped();
        else this.#write('records', parts);
      },
      caughtUp$: this.#sent.pipe(first(() => !this.#isBehind)),
    });
    this.#handshake = setTimeout(() => {
      if (!this.#session.isAdmitted) this.#refuse('did not shake hands and authenticate in time');
    }, rpcLimits.handshakeTimeoutMs);
    this.#handshake.unref();
    this.#account();
    socket.on('data', (chunk: Buffer) => this.#take(chunk));
    socket.on('end', () => {
      this.#isFinished = true;
      if (!this.#isWorking) void this.#endWhenAnswered();
    });
    // Ignore errors, because a `close` event always follows. Without a listener, an error would crash the process.
    socket.on('error', () => undefined);
    socket.on('close', () => this.#closed());
  }

  get bufferedBytes(): number {
    return this.#bufferedBytes;
  }

  giveWay(): void {
    this.#refuse('uses the most memory of all clients, and the limit is reached');
  }

  /** Ends the connection when all output has been sent, but at the latest after `graceMs`. */
  end(graceMs: number = rpcLimits.closeGraceMs): void {
    if (!this.#isOver) {
      this.#isOver = true;
      this.#session.close();
      this.#output.flush();
      this.#socket.end();
      // Keep reading, and discard the input. If the server left input unread, the client would not notice that the
      // connection has ended.
      this.#socket.resume();
    }
    clearTimeout(this.#grace);
    this.#grace = setTimeout(() => this.#socket.destroy(), graceMs);
    this.#grace.unref();
  }

  #take(chunk: Buffer): void {
    if (this.#isOver) return;
    this.#values.push(chunk);
    this.#account();
    // Pause the socket until the earlier requests are done, so that a fast client cannot fill the server's memory.
    if (this.#isWorking) this.#socket.pause();
    else void this.#work(); // `#work` never rejects.
  }

  /**
   * Processes the buffered requests. Never add an `await` between the end of the loop and `#isWorking = false`: a chunk
   * that arrives during that wait would stay unprocessed.
   */
  async #work(): Promise<void> {
    this.#isWorking = true;
    let sliceEndsAt = performance.now() + sliceMs;
    try {
      for (let value = this.#next(); value !== undefined; value = this.#next()) {
        const taken = this.#session.take(value);
        // Skip `await` if the result is not a promise. An `await` costs more time than sending a cached response.
        const verdict = typeof taken === 'string' ? taken : await taken;
        if (this.#isOver) break;
        if (verdict === 'close') this.end();
        else if (this.#isBehind) await this.#drained();
        if (performance.now() < sliceEndsAt) continue;
        await nextTurn();
        sliceEndsAt = performance.now() + sliceMs;
      }
    } catch (error) {
      await this.#session.settle();
      this.#refuse(errorMessage(error));
    }
    this.#isWorking = false;
    if (this.#isOver) return;
    this.#account();
    if (this.#isFinished) await this.#endWhenAnswered();
    else if (this.#socket.isPaused()) this.#socket.resume();
  }

  /** A client that has closed its side of the connection still gets all responses. */
  async #endWhenAnswered(): Promise<void> {
    await this.#session.settle();
    if (!this.#socket.destroyed) this.end(rpcLimits.writeTimeoutMs);
  }

  #next(): Uint8Array | undefined {
    if (this.#isOver) return undefined;
    const { requestBytesMax, strangerBytesMax } = rpcLimits;
    return this.#values.next(this.#session.isAdmitted ? requestBytesMax : strangerBytesMax);
  }

  get #isBehind(): boolean {
    return this.#output.unsentBytes > rpcLimits.unsentBytesMax;
  }

  /** Resolves when the client has read enough of the buffered output. A client that is too slow is disconnected. */
  #drained(): Promise<void> {
    const socket = this.#socket;
    this.#output.flush();
    // If the kernel has accepted all output at once, no `drain` event will follow.
    if (!socket.writableNeedDrain) return Promise.resolve();
    return new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer);
        socket.off('drain', done);
        socket.off('close', done);
        resolve();
      };
      const timer = setTimeout(() => {
        this.#refuse('does not read its responses');
        done();
      }, rpcLimits.writeTimeoutMs);
      socket.on('drain', done);
      socket.on('close', done);
    });
  }

  #write(kind: OutputKind, parts: readonly Uint8Array[]): void {
    if (this.#isOver) return;
    this.#output.write(kind, parts);
    this.#account();
  }

  /** Adds the change in this connection's buffer sizes (input and output) to the server's total. */
  #account(): void {
    // `#letGo` subtracts all bytes of a destroyed socket from the total. Do not add those bytes again.
    if (this.#socket.destroyed) return;
    const bufferedBytes = this.#values.capacity + this.#output.unsentBytes;
    const more = bufferedBytes - this.#bufferedBytes;
    if (more === 0) return;
    this.#bufferedBytes = bufferedBytes;
    this.#options.budget.add(more);
  }

  #letGo(): void {
    this.#options.budget.add(-this.#bufferedBytes);
    this.#bufferedBytes = 0;
    this.#values.clear();
  }

  #refuse(reason: string): void {
    if (this.#socket.destroyed) return;
    this.#isOver = true;
    this.#options.refused(reason);
    this.#socket.destroy();
    this.#letGo();
  }

  #closed(): void {
    clearTimeout(this.#handshake);
    clearTimeout(this.#grace);
    this.#isOver = true;
    this.#session.close();
    this.#letGo();
  }
}
