/** Connects a secondary process to the engine, which runs in the primary process. */

import type { Socket } from 'node:net';

import { FolkmootError } from '../../model/error.ts';
import { Heartbeat, workload } from '../../system/time/heartbeat.ts';
import type { Workload } from '../../system/time/heartbeat.ts';
import { lossOf } from '../engine-instance.ts';
import type { EngineInstance, InstanceListener, Loss } from '../engine-instance.ts';
import type { ToEngine } from '../channel/port-protocol.ts';
import type { Sharing } from '../runtime.ts';
import { MessageSocket } from './message-socket.ts';
import type { Hello, ToPrimary, ToSecondary } from './protocol.ts';

export interface SecondaryListener extends InstanceListener {
  /** Receives the state that this process will need if it later takes over the engine. */
  remember(known: Partial<Sharing>): void;
}

export class SecondaryInstance implements EngineInstance {
  readonly #socket: Socket;
  readonly #messages: MessageSocket<ToSecondary, ToPrimary>;
  #beat: Heartbeat | undefined;
  #isClosed = false;

  constructor(socket: Socket, hello: Hello, listener: SecondaryListener) {
    let loss: Loss = { reason: 'the process that ran it is gone', error: undefined };
    this.#socket = socket;
    this.#messages = new MessageSocket(socket, (message) => {
      if (message.kind === 'refused') loss = lossOf(FolkmootError.from(message.error));
      else if (message.kind === 'successors') listener.remember({ successors: message.processes });
      else if (message.kind === 'tags') listener.remember({ tagsChange: message.change });
      else listener.message(message);
    });
    socket.once('close', () => {
      this.#beat?.stop();
      if (!this.#isClosed) listener.lost(loss);
    });
    this.#messages.send(hello);
  }

  post(message: ToEngine): void {
    if (message.kind === 'port-free' || message.kind === 'close') return;
    if (message.kind === 'registrar' && message.request.kind === 'watch-main') {
      this.#startBeat(message.request.beatIntervalMs);
    }
    this.#messages.send(message);
  }

  taken(batch: number): void {
    this.#messages.send({ kind: 'receipt', batch });
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#socket.destroy();
  }

  ref(): void {
    this.#socket.ref();
  }

  unref(): void {
    this.#socket.unref();
  }

  #startBeat(intervalMs: number): void {
    const beat = (done: Workload): void =>
      this.#messages.send({ kind: 'beat', intervalMs, workload: done });
    beat(workload());
    this.#beat ??= new Heartbeat(intervalMs, beat);
  }
}
