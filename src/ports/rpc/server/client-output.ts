/** Collects a client's output during one tick, and then sends the output with a single system call. */

import type { Socket } from 'node:net';

import { nextTick } from '../../../system/tasks/next-turn.ts';

/** The kind of output: responses or stream records. Some clients fail if one socket write contains both kinds. */
export type OutputKind = 'answers' | 'records';

/** Maximum average size of chunks that are joined into one buffer. Larger chunks are written without a copy. */
const joinedPartBytesMax = 1024;

export class ClientOutput {
  readonly #socket: Socket;
  readonly #onSent: () => void;
  #kind: OutputKind | undefined;
  #parts: Uint8Array[] = [];
  #partBytes = 0;

  /** `onSent` is called whenever the kernel has accepted some of the output. */
  constructor(socket: Socket, onSent: () => void) {
    this.#socket = socket;
    this.#onSent = onSent;
  }

  /** The number of bytes that the kernel has not accepted yet. */
  get unsentBytes(): number {
    return this.#partBytes + this.#socket.writableLength;
  }

  write(kind: OutputKind, parts: readonly Uint8Array[]): void {
    if (this.#kind === undefined) nextTick(this.flush);
    else if (this.#kind !== kind) this.#send();
    this.#kind = kind;
    for (const part of parts) {
      this.#parts.push(part);
      this.#partBytes += part.length;
    }
  }

  /** Passes the output to the socket without waiting for the end of the tick. */
  readonly flush = (): void => {
    this.#kind = undefined;
    this.#send();
  };

  #send(): void {
    const socket = this.#socket;
    const parts = this.#parts;
    const bytes = this.#partBytes;
    this.#parts = [];
    this.#partBytes = 0;
    if (parts.length === 0 || socket.destroyed) return;
    // Joining copies the chunks, which all connections share. So join only if the socket's queue is empty.
    // Otherwise each slow connection would hold its own copy in memory.
    if (socket.writableLength === 0 && bytes <= parts.length * joinedPartBytesMax) {
      socket.write(Buffer.concat(parts, bytes), this.#onSent);
      return;
    }
    socket.cork();
    for (const [index, part] of parts.entries()) {
      socket.write(part, index === parts.length - 1 ? this.#onSent : undefined);
    }
    socket.uncork();
  }
}
