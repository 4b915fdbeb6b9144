/**
 * Closes the connections of checks cleanly. To destroy a socket while the server still sends would reset the
 * connection, or break its TLS handshake. Servers log that at each run, and one without an error handler crashes.
 */

import type { ClientHttp2Session } from 'node:http2';
import type { Socket } from 'node:net';

/** How long a server has to close its side. The result of the check does not wait for that. */
export const lingerMsMax = 1_000;

/** Maximum number of bytes that are discarded meanwhile, because some responses never end. */
const discardedBytesMax = 4 * 1024 * 1024;

export class Closer {
  readonly #socketsMax: number;
  readonly #lingering = new Set<Socket>();

  /** If more than `socketsMax` sockets wait for their servers, the oldest is destroyed. */
  constructor(socketsMax = 1) {
    this.#socketsMax = socketsMax;
  }

  /** Ends this side of the connection, and discards what the server still sends. */
  close(socket: Socket): void {
    let bytes = 0;
    socket.removeAllListeners('data').on('data', (piece: Buffer) => {
      bytes += piece.length;
      if (bytes > discardedBytesMax) socket.destroy();
    });
    this.#linger(socket);
    socket.end();
  }

  /** Sends GOAWAY. The session then ends its socket. */
  closeSession(session: ClientHttp2Session, socket: Socket): void {
    this.#linger(socket);
    session.close();
  }

  #linger(socket: Socket): void {
    // The check has its result, so a later error means nothing.
    socket.on('error', () => undefined);
    if (socket.destroyed) return;
    const timer = setTimeout(() => socket.destroy(), lingerMsMax).unref();
    socket.once('close', () => {
      clearTimeout(timer);
      this.#lingering.delete(socket);
    });
    for (const oldest of this.#lingering.add(socket)) {
      if (this.#lingering.size <= this.#socketsMax) return;
      this.#lingering.delete(oldest);
      oldest.destroy();
    }
  }
}
