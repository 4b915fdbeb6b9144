/** Listens on a Unix socket. Recreates the socket if its file is removed, for example by a temp-file cleaner. */

import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync } from 'node:fs';
import { access } from 'node:fs/promises';
import { createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { dirname } from 'node:path';

export const lookEveryMs = 500;

export class RebindingSocket {
  readonly #path: string;
  readonly #serve: (socket: Socket) => void;
  #server: Server | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isLooking = false;

  constructor(path: string, serve: (socket: Socket) => void) {
    this.#path = path;
    this.#serve = serve;
  }

  /** Starts to listen. On failure, rejects with the system's error. The socket does not keep the process alive. */
  async open(): Promise<void> {
    this.#timer = setInterval(() => void this.#look(), lookEveryMs).unref();
    await this.#listen();
  }

  /** Recreates the socket file if it is missing. After a failure, the next call tries again. */
  keep(): void {
    if (this.#timer === undefined || existsSync(this.#path)) return;
    this.#restore().catch(() => undefined);
  }

  /** Stops listening, and removes the socket file. Accepted connections stay open. */
  close(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#server?.close();
  }

  /** Looks for the socket file without blocking, and never twice at once, because the disk may be slow. */
  async #look(): Promise<void> {
    if (this.#isLooking) return;
    this.#isLooking = true;
    await access(this.#path).catch(() => this.keep());
    this.#isLooking = false;
  }

  async #restore(): Promise<void> {
    this.#server?.close();
    restoreFolderOf(this.#path);
    await this.#listen();
  }

  async #listen(): Promise<void> {
    const server = createServer(this.#serve).unref();
    this.#server = server;
    // Ignore a failure to accept a connection, because the other process will connect again.
    server.on('error', () => undefined);
    await once(server.listen({ path: this.#path, exclusive: true }), 'listening');
    chmodSync(this.#path, 0o600);
  }
}

/** Recreates the socket's folder, in case it was deleted after the node started. */
export function restoreFolderOf(path: string): void {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  } catch {
    // Ignore the error. The next `listen` call will also fail, and will report the cause.
  }
}
