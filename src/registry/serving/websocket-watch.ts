/** Closes a WebSocket of a stopping server when it is idle, whichever library serves it. */

import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';

import { steadyNow } from '../../system/built-ins/modules.ts';
import { Silence } from './silence.ts';

/** A WebSocket is idle after this long without data. The application can use the time to close it in its own way. */
const idleMs = 1_000;

/** Maximum time to wait for the application's answer to a client's message. Not every message gets one. */
const answerMsMax = 5_000;

/** A Close frame with the status 1001, "going away" (RFC 6455, sections 5.5.1 and 7.4.1). */
const goingAway = Uint8Array.of(0x88, 0x02, 0x03, 0xe9);

export class WebSocketWatch {
  readonly #stream: Duplex;
  readonly #socket: Socket;
  readonly #silence: Silence;
  readonly #writtenAtUpgrade: number;
  #messageAt = -Infinity;
  #writtenAtMessage = 0;

  /** The application uses `stream`. If the request's body was still coming, that is a wrapper without byte counters. */
  constructor(stream: Duplex, socket: Socket) {
    this.#stream = stream;
    this.#socket = socket;
    this.#silence = new Silence(() => socket.bytesRead + socket.bytesWritten);
    this.#writtenAtUpgrade = socket.bytesWritten;
    // A `data` listener would start the flow of data before the application is ready for it.
    const emit = stream.emit.bind(stream) as (event: string, ...args: unknown[]) => boolean;
    stream.emit = (event: string, ...args: unknown[]): boolean => {
      if (event === 'data') {
        this.#messageAt = steadyNow();
        // `bytesWritten` walks through all queued writes, which would be slow for a client that lags behind.
        this.#writtenAtMessage = stream.writableLength === 0 ? socket.bytesWritten : -1;
      }
      return emit(event, ...args);
    };
  }

  /** Starts the closing handshake if the WebSocket is idle, and returns whether it was idle. Call it repeatedly. */
  closeIfIdle(): boolean {
    const stream = this.#stream;
    if (this.#silence.ms < idleMs || stream.writableLength > 0 || this.#owesAnswer()) return false;
    // The application may have no listener, and the client may be gone.
    stream.on('error', () => undefined);
    // The client answers with a Close frame, and the application's library then ends the connection as usual.
    if (stream.writable) stream.write(goingAway);
    return true;
  }

  #owesAnswer(): boolean {
    const { bytesWritten } = this.#socket;
    if (bytesWritten === this.#writtenAtUpgrade) return true;
    const isRecent = steadyNow() - this.#messageAt < answerMsMax;
    return isRecent && bytesWritten === this.#writtenAtMessage;
  }
}
