/** Listens on a Unix socket, and makes it anew when its file is removed, as by a cleaner of temporary files. */

import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync } from 'node:fs';
import { createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { dirname } from 'node:path';

export const lookEveryMs = 500;

export class KeptSocket {
  readonly #path: string;
  readonly #serve: (socket: Socket) => void;
  #server: Server | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(path: string, serve: (socket: Socket) => void) {
    this.#path = path;
    this.#serve = serve;
  }

  /** Rejects with the system's error. It does not keep the process alive. */
  async open(): Promise<void> {
    this.#timer = setInterval(() => this.keep(), lookEveryMs).unref();
    await this.#listen();
  }

  /** Makes the file anew if it is missing. What fails is tried again at the next look. */
  keep(): void {
    if (this.#timer === undefined || existsSync(this.#path)) return;
    this.#restore().catch(() => undefined);
  }

  /** Removes the file. Connections that were accepted stay. */
  close(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
    this.#server?.close();
  }

  async #restore(): Promise<void> {
    this.#server?.close();
    restoreFolderOf(this.#path);
    await this.#listen();
  }

  async #listen(): Promise<void> {
    const server = createServer(this.#serve).unref();
    this.#server = server;
    // A connection that could not be accepted is made again.
    server.on('error', () => undefined);
    await once(server.listen({ path: this.#path, exclusive: true }), 'listening');
    chmodSync(this.#path, 0o600);
  }
}

/** Makes the folder of a socket again, which was there when the node started. */
export function restoreFolderOf(path: string): void {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  } catch {
    // Listening there says what is wrong.
  }
}
