/** Wraps standard output or standard error, and handles write errors. */

import { closeSync, writeSync } from 'node:fs';
import { Socket } from 'node:net';

type Stream = NodeJS.WriteStream & { readonly fd: number };

export class StandardStream {
  readonly #stream: Stream;
  #areErrorsFatal = true;
  #isTerminalGone = false;
  readonly #onError = (error: Error): void => this.#fail(error);
  /** Whether the last write stopped in the middle of a line, because the disk was nearly full. */
  #endsInLine = false;

  constructor(stream: Stream) {
    this.#stream = stream;
    stream.on('error', this.#onError);
  }

  /** Leaves the errors of the stream to another writer. */
  release(): void {
    this.#stream.off('error', this.#onError);
  }

  /** Makes write errors non-fatal. A node must keep running when its disk is full or its terminal is closed. */
  mayLoseText(): void {
    this.#areErrorsFatal = false;
  }

  readonly write = (text: string | Uint8Array): void => {
    if (this.#isTerminalGone) return;
    // A Node.js file stream stays broken after one failed write, even when the disk has space again.
    // So if the process must survive write errors, write directly to the file.
    if (this.#areErrorsFatal || this.#stream instanceof Socket) this.#stream.write(text);
    else this.#writeToFile(Buffer.from(text));
  };

  #writeToFile(text: Buffer): void {
    const bytes = this.#endsInLine ? Buffer.concat([Buffer.from('\n'), text]) : text;
    try {
      this.#endsInLine = writeSync(this.#stream.fd, bytes) < bytes.length;
    } catch (error) {
      this.#fail(error as NodeJS.ErrnoException); // The cast is safe: `writeSync` throws system errors.
    }
  }

  #fail({ code, message }: NodeJS.ErrnoException): void {
    // The reading process (such as `head`) has closed the pipe. Exit, as other programs do on SIGPIPE.
    if (code === 'EPIPE') process.exit(1);
    if (this.#areErrorsFatal) {
      process.stderr.write(`The output cannot be written: ${message}\n`);
      process.exit(1);
    }
    if (code !== 'EIO' || this.#isTerminalGone) return;
    this.#isTerminalGone = true;
    process.once('exit', letGoOfTerminal);
  }
}

/** Closes a disconnected terminal. Otherwise Node.js would try to reset that terminal at exit, and crash. */
export function letGoOfTerminal(): void {
  for (const fd of [0, 1, 2]) {
    try {
      closeSync(fd);
    } catch {
      // The descriptor was already closed.
    }
  }
}
