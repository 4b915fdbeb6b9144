/** Runs an engine in its own worker thread. The engine can then answer probes while the main thread is blocked. */

import { once } from 'node:events';
import { MessageChannel } from 'node:worker_threads';
import type { MessagePort, ResourceLimits, Worker } from 'node:worker_threads';

import { isError } from '../utils/realms.ts';
import type { SupervisionOptions } from '../machines/supervision-machine.ts';
import { FolkmootError } from '../model/error.ts';
import { secondAttemptMs } from '../model/messages/refusal-report.ts';
import { lossOf } from './engine-instance.ts';
import type { EngineInstance, InstanceListener, Loss } from './engine-instance.ts';
import { ThreadCodec } from './channel/port-codec.ts';
import type { PostedMessage } from './channel/port-codec.ts';
import type { ExitNotice, StartResult, ToEngine } from './channel/port-protocol.ts';
import { Receipts } from './channel/receipts.ts';
import type { Runtime, RuntimeListener, RuntimeOptions } from './runtime.ts';
import { PortPlaceholder } from './network/port-placeholder.ts';
import { startSupervised } from './supervision/supervised-runtime.ts';
import { threadCode } from './thread-code.ts';
import { createPool } from './thread-pool.ts';
import type { ThreadPool } from './thread-pool.ts';
import type { Transport } from './network/transport.ts';
import { within } from '../system/time/within.ts';

/** Maximum time for the thread to close its sockets. After that, the thread is terminated. */
export const closeTimeoutMs = 2_000;

/**
 * Receive buffer size of the socket that keeps the port open while the thread restarts. A small buffer is enough,
 * because that socket discards all packets.
 */
const placeholderBufferBytes = 64 * 1024;

/**
 * Minimum time for which the main thread keeps the port open after a worker crash. The port is closed for a moment
 * after the crash, and again when the new worker takes it. A peer that is refused both times declares this node failed.
 */
export const placeholderHoldMs = 2 * secondAttemptMs;

/** Options of the thread; all of them have defaults. */
export interface WorkerOptions {
  /** Heap limits of the thread. A thread that exceeds a limit is terminated and restarted. */
  readonly resourceLimits?: ResourceLimits;
  readonly supervision?: Partial<SupervisionOptions>;
  /** The module to run in the thread. The default is Folkmoot's own `folkmoot-thread`. */
  readonly entry?: URL;
  /** A thread pool that was started in advance. If it is given, `entry` and `resourceLimits` are ignored. */
  readonly pool?: ThreadPool | undefined;
}

/**
 * Starts an engine in a worker thread, and resolves once the engine's sockets are open. By then, `listener` has
 * received the first checkpoint and the changes made at startup.
 *
 * @throws FolkmootError if the start fails. The code is `ERR_BIND`, `ERR_OPTION` or `ERR_WORKER`.
 */
export async function startWorker(
  options: RuntimeOptions,
  listener: RuntimeListener,
  { resourceLimits, supervision, entry, pool }: WorkerOptions = {},
): Promise<Runtime> {
  const thread = new Thread(pool ?? createPool(entry ?? (await threadCode()), resourceLimits));
  const placeholder = new PortPlaceholder(placeholderTransport, placeholderHoldMs);
  const runtime = await startSupervised({
    runtime: options,
    listener,
    launch: (sessionOptions, instanceListener) => thread.launch(sessionOptions, instanceListener),
    placeholder,
    release: async () => {
      await Promise.all([placeholder.release(), thread.end()]);
    },
    ...(supervision !== undefined && { supervision }),
  });
  return Object.assign(runtime, { leaveSync: (timeoutMs: number) => thread.leaveSync(timeoutMs) });
}

/** Loads the transport lazily. The main thread needs sockets only to keep the port open after a worker crash. */
async function placeholderTransport(): Promise<Transport> {
  const { UdpTcpTransport } = await import('./network/udp-tcp-transport.ts');
  return new UdpTcpTransport({ receiveBufferBytes: placeholderBufferBytes });
}

/** A Piscina pool with one thread. If the thread ends, Piscina starts a new thread. */
export class Thread {
  readonly #pool: ThreadPool;
  #instance: ThreadInstance | undefined;
  #lastError: unknown;
  #ended: Promise<void> | undefined;

  constructor(pool: ThreadPool) {
    this.#pool = pool;
    // Store the error. It is reported later, when the thread exits.
    this.#pool.on('error', (error) => {
      this.#lastError = error;
    });
  }

  launch(options: RuntimeOptions, listener: InstanceListener): EngineInstance {
    const { port1, port2 } = new MessageChannel();
    this.#lastError = undefined;
    // Abort the task if the thread exits while starting, because Piscina would otherwise wait forever.
    const ended = new AbortController();
    const how = { transferList: [port2], signal: ended.signal };
    const receipts = new Receipts();
    const task = { options, port: port2, receipts: receipts.shared };
    const started = this.#pool.run(task, how);
    const worker = this.#pool.threads.at(-1);
    worker?.once('exit', () => ended.abort());
    const cause = (): unknown => this.#lastError;
    const instance = new ThreadInstance({ port: port1, receipts, worker, listener, cause });
    void instance.follow(started); // Never rejects.
    this.#instance = instance;
    return instance;
  }

  leaveSync(timeoutMs: number): void {
    this.#instance?.leaveSync(timeoutMs);
  }

  /** Ends the thread. Waits at most `closeTimeoutMs`, because a thread blocked on disk I/O cannot be terminated. */
  end(): Promise<void> {
    this.#ended ??= within(closeTimeoutMs, this.#pool.destroy());
    return this.#ended;
  }
}

interface ThreadInstanceParts {
  readonly port: MessagePort;
  readonly receipts: Receipts;
  readonly worker: Worker | undefined;
  readonly listener: InstanceListener;
  /** The error that ended the thread, if known. */
  readonly cause: () => unknown;
}

class ThreadInstance implements EngineInstance {
  readonly #port: MessagePort;
  readonly #receipts: Receipts;
  readonly #worker: Worker | undefined;
  readonly #listener: InstanceListener;
  readonly #cause: () => unknown;
  readonly #exited: Promise<unknown>;
  #startError: unknown;
  #isOver = false;
  #closed: Promise<void> | undefined;

  constructor({ port, receipts, worker, listener, cause }: ThreadInstanceParts) {
    this.#port = port;
    this.#receipts = receipts;
    this.#worker = worker;
    this.#listener = listener;
    this.#cause = cause;
    const codec = new ThreadCodec();
    port.on('message', (data: PostedMessage) => {
      if (this.#isOver) return;
      if (listener.encodedMessage === undefined) listener.message(codec.decode(data));
      else listener.encodedMessage(() => codec.decode(data));
    });
    // Report the engine's end only after the message port has closed and the thread has exited. By then, the engine's
    // last messages have arrived and its sockets are closed.
    this.#exited = Promise.all([
      once(port, 'close'),
      new Promise<void>((resolve) => {
        if (worker === undefined) resolve();
        else worker.once('exit', () => resolve());
      }),
    ]);
    this.ref();
  }

  /** Waits until the thread ends or fails to start. Then tells the listener that the engine is lost. */
  async follow(started: Promise<StartResult>): Promise<void> {
    try {
      const result = await started;
      if (!result.ok) this.#lose(lossOf(FolkmootError.from(result.error)));
    } catch (error) {
      // The thread has ended or never received the task. Either way, the thread must not be used again.
      if (!isAbort(error)) this.#startError = error;
      this.#port.close();
      await this.#worker?.terminate();
    }
    await this.#exited;
    const cause = this.#cause() ?? this.#startError;
    this.#lose(cause === undefined ? threadEnded : lossOf(cause));
  }

  leaveSync(timeoutMs: number): void {
    if (this.#isOver) return;
    this.#isOver = true;
    const done = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
    this.post({ kind: 'exit', done });
    Atomics.wait(done, 0, 0, timeoutMs);
  }

  post(message: ToEngine | ExitNotice): void {
    // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a port, not a window
    this.#port.postMessage(message);
  }

  taken(batch: number): void {
    if (this.#receipts.take(batch)) this.post({ kind: 'taken' });
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  ref(): void {
    this.#port.ref();
    // Call `ref` on the worker too. Otherwise the process could exit before a crashed thread is restarted.
    this.#worker?.ref();
  }

  unref(): void {
    this.#port.unref();
    this.#worker?.unref();
  }

  #lose(loss: Loss): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#port.close();
    this.#worker?.unref();
    this.#listener.lost(loss);
  }

  async #close(): Promise<void> {
    this.#isOver = true;
    this.post({ kind: 'close' });
    // Wait until the thread closes the message port. By then, the thread has closed its sockets.
    const timeout = new AbortController();
    const timer = setTimeout(() => timeout.abort(), closeTimeoutMs);
    try {
      await Promise.race([once(this.#port, 'close', { signal: timeout.signal }), this.#exited]);
    } catch {
      // The thread did not respond in time. Terminate the thread, which also closes its sockets.
      await within(closeTimeoutMs, this.#worker?.terminate() ?? Promise.resolve());
    } finally {
      clearTimeout(timer);
      this.#worker?.unref();
    }
  }
}

function isAbort(error: unknown): boolean {
  return isError(error) && error.name === 'AbortError';
}

const threadEnded: Loss = { reason: 'the thread ended', error: undefined };
