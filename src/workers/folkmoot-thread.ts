/**
 * The entry point of the worker thread. Piscina calls the default export once to start the engine, which then
 * communicates over a message port. This thread never writes to the console, because a worker's output passes through
 * the main thread, which may be blocked.
 */

import type { MessagePort } from 'node:worker_threads';

import { errorMessage } from '../utils/error-message.ts';
import { FolkmootError } from '../model/error.ts';
import type { ErrorRecord } from '../model/error.ts';
import { EngineSession } from './engine-session.ts';
import type { SessionDependencies } from './engine-session.ts';
import { ThreadCodec } from './channel/port-codec.ts';
import type { ExitNotice, StartResult, ToEngine } from './channel/port-protocol.ts';
import { Receipts } from './channel/receipts.ts';
import type { RuntimeOptions } from './runtime.ts';
import { UdpTcpTransport } from './network/udp-tcp-transport.ts';

/** The arguments of {@link start}. */
export interface StartTask {
  readonly options: RuntimeOptions;
  /** The message port to the main thread. It is transferred to the worker, not copied. */
  readonly port: MessagePort;
  /** The shared memory in which the main thread acknowledges the engine's output. See {@link Receipts}. */
  readonly receipts: SharedArrayBuffer;
}

/**
 * Opens the sockets and starts the engine. A failure is returned as plain data, because a thrown error would lose its
 * class and code on the way to the main thread.
 */
export default function start(task: StartTask): Promise<StartResult> {
  return startSession(task, {});
}

/** Like {@link start}, but lets tests replace the engine. */
export async function startSession(
  { options, port, receipts }: StartTask,
  parts: Pick<SessionDependencies, 'createEngine'>,
): Promise<StartResult> {
  const codec = new ThreadCodec();
  let session: EngineSession | undefined;
  try {
    session = new EngineSession(options, {
      ...parts,
      createConsumer: await consumerOf(options),
      transport: new UdpTcpTransport(options),
      post: (message) => port.postMessage(codec.encode(message)),
      receipts: new Receipts(receipts),
      crashed: (error) => {
        // Rethrow on purpose. The uncaught error ends this thread, and so the main thread learns of the crash.
        throw error;
      },
      closed: () => port.close(),
    });
    const opened = session;
    port.on('message', (message: ToEngine | ExitNotice) => {
      if (message.kind === 'exit')
        void leaveAtExit(opened, message); // Never rejects.
      else opened.receive(message);
    });
    // The end of this thread closes its sockets. Tell the peers, so that they do not assume that the process died.
    process.once('exit', () => opened.announceClose());
    await session.open();
    return { ok: true };
  } catch (error) {
    port.close();
    await session?.close();
    return { ok: false, error: recordOf(error) };
  }
}

async function leaveAtExit(session: EngineSession, { done }: ExitNotice): Promise<void> {
  await session.leaveAndClose();
  Atomics.store(done, 0, 1);
  Atomics.notify(done, 0);
}

async function consumerOf(options: RuntimeOptions): Promise<SessionDependencies['createConsumer']> {
  const { sharing } = options;
  if (sharing === undefined) return undefined;
  const { Hub } = await import('./sharing/hub.ts');
  return (own, keyring) => new Hub(own, options, sharing, keyring);
}

function recordOf(error: unknown): ErrorRecord {
  if (FolkmootError.is(error)) return error.toRecord();
  const reason = errorMessage(error);
  return { code: 'ERR_WORKER', message: `the engine did not start: ${reason}`, details: {} };
}
