/** Wraps standard output or standard error, and handles write errors. */

import { closeSync, writeSync } from 'node:fs';
import { Socket } from 'node:net';

type Stream = NodeJS.WriteStream & { readonly fd: number };

export class StandardStream {
  readonly #stream: Stream;
  #isAllThatCounts = true;
  #isTerminalGone = false;
  /** Whether the last line was written only in part, because the disk was nearly full. */
  #endsInLine = false;

  constructor(stream: Stream) {
    this.#stream = stream;
    stream.on('error', (error) => this.#fail(error));
  }

  /** Makes write errors non-fatal. An agent must keep running when its disk is full or its terminal is closed. */
  mayLoseText(): void {
    this.#isAllThatCounts = false;
  }

  readonly write = (text: string | Uint8Array): void => {
    if (this.#isTerminalGone) return;
    // Write to files directly, because a Node.js stream stays broken after a write error, even once the disk has space
    // again.
    if (this.#isAllThatCounts || this.#stream instanceof Socket) this.#stream.write(text);
    else this.#writeToFile(Buffer.from(text));
  };

  #writeToFile(text: Buffer): void {
    const bytes = this.#endsInLine ? Buffer.concat([Buffer.from('\n'), text]) : text;
    try {
      this.#endsInLine = writeSync(this.#stream.fd, bytes) < bytes.length;
    } catch (error) {
      this.#fail(error as NodeJS.ErrnoException); // From a system call.
    }
  }

  #fail({ code, message }: NodeJS.ErrnoException): void {
    // The reader has closed the pipe, as `| head` does. Exit, as other programs do on SIGPIPE.
    if (code === 'EPIPE') process.exit(1);
    if (this.#isAllThatCounts) {
      process.stderr.write(`The output cannot be written: ${message}\n`);
      process.exit(1);
    }
    if (code !== 'EIO' || this.#isTerminalGone) return;
    this.#isTerminalGone = true;
    process.once('exit', letGoOfTerminal);
  }
}

/** Closes a disconnected terminal. Otherwise Node.js would crash at exit, when it resets the terminal. */
function letGoOfTerminal(): void {
  for (const fd of [0, 1, 2]) {
    try {
      closeSync(fd);
    } catch {
      // The descriptor was already closed.
    }
  }
}
