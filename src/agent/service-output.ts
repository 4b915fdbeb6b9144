/**
 * Writes an agent's standard output and standard error without ever waiting for them. Node.js writes to files and
 * terminals synchronously, so a slow disk or a stopped terminal would stall the whole agent. Text that cannot be
 * written is dropped.
 */

import { write, writeSync } from 'node:fs';
import { Socket } from 'node:net';

import { unpooled } from '../system/unpooled.ts';
import { errorCode, errorMessage } from '../utils/error-message.ts';
import { letGoOfTerminal } from './standard-stream.ts';

/** Maximum size of the text that waits to be written. Further text is dropped. */
export const outputBytesMax = 4 * 1024 * 1024;

const batchLengthMax = 16 * 1024;

/** The pause before writing again to a terminal that takes no more text. */
const againMs = 50;

type Stream = NodeJS.WriteStream & { readonly fd: number };

interface Piece {
  readonly fd: number;
  readonly bytes: Buffer;
}

interface Batch {
  readonly stream: Stream;
  text: string;
}

export class ServiceOutput {
  /** Called with the reason whenever text is dropped. */
  onLoss: (reason: string) => void = () => undefined;
  /** The text for files and terminals. Both streams share the queue, so they stay in order if they go to one file. */
  readonly #waiting: Piece[] = [];
  #waitingBytes = 0;
  #isWriting = false;
  /** The descriptors whose last write stopped in the middle of a line, because the disk was nearly full. */
  readonly #torn = new Set<number>();
  #isTerminalGone = false;
  /** This tick's text for a pipe. A burst of log lines then needs only one system call. */
  #batch: Batch | undefined;

  constructor() {
    // The last lines before a crash are the most useful ones.
    process.once('exit', () => {
      this.#flush();
      for (const { fd, bytes } of this.#waiting) quietly(() => writeSync(fd, bytes));
    });
  }

  /** Returns the function that writes to a stream. */
  to(stream: Stream): (text: string) => void {
    // Node.js already writes to pipes in the background, but buffers without a limit. The same goes for terminals
    // on Windows, which also need Node.js to convert the text.
    const isPipe = stream instanceof Socket && (!stream.isTTY || process.platform === 'win32');
    stream.on('error', (error) => this.#failed(error));
    return (text) => {
      if ((isPipe ? stream.writableLength : this.#waitingBytes) > outputBytesMax) {
        this.onLoss('it is not taken fast enough');
      } else if (isPipe) this.#addToBatch(stream, text);
      else this.#add({ fd: stream.fd, bytes: unpooled(text) });
    };
  }

  #addToBatch(stream: Stream, text: string): void {
    if (this.#batch?.stream === stream && this.#batch.text.length < batchLengthMax) {
      this.#batch.text += text;
      return;
    }
    this.#flush();
    this.#batch = { stream, text };
    process.nextTick(this.#flush);
  }

  readonly #flush = (): void => {
    const batch = this.#batch;
    this.#batch = undefined;
    batch?.stream.write(batch.text);
  };

  #add(piece: Piece): void {
    this.#waiting.push(piece);
    this.#waitingBytes += piece.bytes.length;
    if (!this.#isWriting) this.#writeNext();
  }

  #writeNext(): void {
    const fd = this.#waiting[0]?.fd;
    this.#isWriting = fd !== undefined;
    if (fd === undefined) return;
    const end = this.#waiting.findIndex((piece) => piece.fd !== fd);
    const pieces = this.#waiting.splice(0, end === -1 ? Infinity : end).map(({ bytes }) => bytes);
    for (const { length } of pieces) this.#waitingBytes -= length;
    this.#write(fd, Buffer.concat(this.#torn.has(fd) ? [Buffer.from('\n'), ...pieces] : pieces));
  }

  #write(fd: number, bytes: Buffer): void {
    write(fd, bytes, (error, count) => {
      if (errorCode(error) === 'EAGAIN')
        return void setTimeout(() => this.#write(fd, bytes), againMs);
      if (error !== null) this.#failed(error);
      else if (count < bytes.length) {
        this.#torn.add(fd);
        return this.#write(fd, bytes.subarray(count));
      } else this.#torn.delete(fd);
      return this.#writeNext();
    });
  }

  #failed(error: Error): void {
    this.onLoss(errorCode(error) ?? errorMessage(error));
    if (errorCode(error) !== 'EIO' || this.#isTerminalGone) return;
    this.#isTerminalGone = true;
    process.once('exit', letGoOfTerminal);
  }
}

function quietly(attempt: () => unknown): void {
  try {
    attempt();
  } catch {
    // There is nowhere left to report the error.
  }
}
