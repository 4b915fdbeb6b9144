/**
 * Runs an engine in the caller's thread. If that thread is blocked, the node is blocked too. Message delivery and crash
 * recovery are the same as with a worker thread. Use this mode for tests, for many nodes in one process, and where
 * worker threads are not available.
 */

import { inBackground } from '../system/requests/background.ts';
import { inNextTurn } from '../system/tasks/next-turn.ts';
import type { SupervisionOptions } from '../machines/supervision-machine.ts';
import { EngineSession } from './engine-session.ts';
import type { SessionDependencies } from './engine-session.ts';
import { lossOf } from './engine-instance.ts';
import type { EngineInstance, InstanceListener } from './engine-instance.ts';
import type { ToEngine, ToHost } from './channel/port-protocol.ts';
import { Receipts } from './channel/receipts.ts';
import type { Runtime, RuntimeListener, RuntimeOptions } from './runtime.ts';
import { PortPlaceholder } from './network/port-placeholder.ts';
import { startSupervised } from './supervision/supervised-runtime.ts';
import type { Transport } from './network/transport.ts';
import { UdpTcpTransport } from './network/udp-tcp-transport.ts';

/** Options for an engine that runs in the caller's thread. All of them have defaults. */
export interface InlineOptions extends Pick<
  SessionDependencies,
  'createEngine' | 'createRegistrar' | 'createDriver' | 'disk'
> {
  /** Creates the transport of each engine instance; by default UDP and TCP. */
  readonly transport?: () => Transport;
  readonly supervision?: Partial<SupervisionOptions>;
}

/**
 * Starts an engine in this thread, and resolves once the engine's sockets are open. By then, `listener` has received
 * the first checkpoint and the changes made at startup.
 *
 * @throws FolkmootError if the start fails. The code is `ERR_BIND`, `ERR_OPTION` or `ERR_WORKER`.
 */
export function startInline(
  options: RuntimeOptions,
  listener: RuntimeListener,
  inlineOptions: InlineOptions = {},
): Promise<Runtime> {
  const { supervision, transport } = inlineOptions;
  const { receiveBufferBytes } = options;
  const placeholder = new PortPlaceholder(() =>
    Promise.resolve(transport?.() ?? new UdpTcpTransport({ receiveBufferBytes })),
  );
  return startSupervised({
    runtime: options,
    listener,
    launch: (sessionOptions, instanceListener) =>
      new InlineInstance(sessionOptions, instanceListener, inlineOptions),
    placeholder,
    release: () => placeholder.release(),
    ...(supervision !== undefined && { supervision }),
  });
}

class InlineInstance implements EngineInstance {
  readonly #listener: InstanceListener;
  readonly #session: EngineSession | undefined;
  readonly #receipts = new Receipts();
  #isOver = false;
  #isLost = false;
  #closed: Promise<void> | undefined;

  constructor(options: RuntimeOptions, listener: InstanceListener, parts: InlineOptions) {
    this.#listener = listener;
    const { createEngine, createRegistrar, createDriver } = parts;
    try {
      this.#session = new EngineSession(options, {
        transport: parts.transport?.() ?? new UdpTcpTransport(options),
        post: (message) => this.#deliver(message),
        receipts: this.#receipts,
        crashed: (error) => this.#lose(error),
        closed: () => undefined,
        disk: parts.disk,
        ...(createEngine !== undefined && { createEngine }),
        ...(createRegistrar !== undefined && { createRegistrar }),
        ...(createDriver !== undefined && { createDriver }),
      });
    } catch (error) {
      this.#lose(error);
    }
    void this.#open(); // Never rejects.
  }

  async #open(): Promise<void> {
    try {
      await this.#session?.open();
    } catch (error) {
      this.#lose(error);
    }
  }

  /** Delivers the message asynchronously, and without the caller's deadline, as a message port does. */
  post(message: ToEngine): void {
    inNextTurn(() => {
      if (!this.#isOver) inBackground(() => this.#session?.receive(message));
    });
  }

  taken(batch: number): void {
    if (this.#receipts.take(batch)) this.post({ kind: 'taken' });
  }

  close(): Promise<void> {
    this.#isOver = true;
    this.#closed ??= this.#session?.close() ?? Promise.resolve();
    return this.#closed;
  }

  ref(): void {
    this.#session?.ref();
  }

  unref(): void {
    this.#session?.unref();
  }

  #deliver(message: ToHost): void {
    inNextTurn(() => {
      if (!this.#isOver) this.#listener.message(message);
    });
  }

  #lose(error: unknown): void {
    if (this.#isOver || this.#isLost) return;
    this.#isLost = true;
    // Report the crash asynchronously, so that the engine's earlier messages arrive first, as with a worker thread.
    inNextTurn(() => {
      if (!this.#isOver) void this.#end(error); // An error from the listener is left uncaught on purpose.
    });
  }

  /** Ends the engine after a crash. The sockets are closed first, so that the port is free for the next engine. */
  async #end(error: unknown): Promise<void> {
    await this.close();
    this.#listener.lost(lossOf(error));
  }
}
