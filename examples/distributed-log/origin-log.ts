/** The records of one origin: an append-only file, and an index of where each record ends. */

import {
  appendFileSync,
  closeSync,
  existsSync,
  openSync,
  readSync,
  statSync,
  truncateSync,
} from 'node:fs';

import { lineOf, parseRecord } from './record.ts';
import type { LogRecord } from './record.ts';

const chunkBytes = 1024 * 1024;

/**
 * Writes are synchronous, so a record is in the file when `append` returns, and writes never interleave. There is no
 * fsync. The kernel's cache survives a killed process, and copies on other servers survive a lost machine. If the disk
 * stalls, the server's event-loop check reports it as unhealthy.
 */
export class OriginLog {
  readonly origin: string;
  readonly #path: string;
  /** For each offset, where its line ends in the file. */
  readonly #ends: number[] = [];

  /** Opens the log, and passes each record to `onRecord`. Removes an incomplete record at the end of the file. */
  constructor(path: string, origin: string, onRecord: (record: LogRecord) => void) {
    this.origin = origin;
    this.#path = path;
    if (existsSync(path)) this.#recover(onRecord);
  }

  /** The number of records, which is also the offset of the next record. */
  get length(): number {
    return this.#ends.length;
  }

  /** Appends consecutive records. The first must have the offset `length`. */
  append(records: readonly LogRecord[]): void {
    const start = this.#bytes;
    const lines = records.map((record) => Buffer.from(lineOf(record)));
    try {
      appendFileSync(this.#path, Buffer.concat(lines));
    } catch (error) {
      // On a full disk, the write may be partial. Remove that part.
      if (existsSync(this.#path)) truncateSync(this.#path, start);
      throw error;
    }
    let end = start;
    for (const line of lines) this.#ends.push((end += line.length));
  }

  /**
   * Returns up to `bytesMax` of lines, starting at offset `from`. The first record is included even if it is larger.
   */
  read(from: number, bytesMax: number): Buffer {
    if (from >= this.length) return Buffer.alloc(0);
    const start = this.#ends[from - 1] ?? 0;
    let to = from;
    while (to < this.length && (to === from || this.#endOf(to) - start <= bytesMax)) to += 1;
    const bytes = Buffer.alloc(this.#endOf(to - 1) - start);
    const file = openSync(this.#path, 'r');
    try {
      readSync(file, bytes, 0, bytes.length, start);
    } finally {
      closeSync(file);
    }
    return bytes;
  }

  get #bytes(): number {
    return this.#ends.at(-1) ?? 0;
  }

  #endOf(offset: number): number {
    return this.#ends[offset] ?? this.#bytes;
  }

  #recover(onRecord: (record: LogRecord) => void): void {
    for (const { text, end } of linesOf(this.#path)) {
      const record = parseRecord(text);
      // Discard everything after a broken line. Those records are fetched from the peers again.
      if (record?.origin !== this.origin || record.offset !== this.length) break;
      this.#ends.push(end);
      onRecord(record);
    }
    if (statSync(this.#path).size > this.#bytes) truncateSync(this.#path, this.#bytes);
  }
}

/** Yields each complete line of a file, with the position at which it ends. */
function* linesOf(path: string): Generator<{ readonly text: string; readonly end: number }> {
  const file = openSync(path, 'r');
  try {
    const chunk = Buffer.alloc(chunkBytes);
    let rest = Buffer.alloc(0);
    let read = 0;
    for (;;) {
      const bytes = readSync(file, chunk, 0, chunk.length, read);
      if (bytes === 0) return;
      const begin = read - rest.length;
      const data = Buffer.concat([rest, chunk.subarray(0, bytes)]);
      let at = 0;
      for (let end = data.indexOf(10); end !== -1; end = data.indexOf(10, at)) {
        yield { text: data.toString('utf8', at, end), end: begin + end + 1 };
        at = end + 1;
      }
      rest = data.subarray(at);
      read += bytes;
    }
  } finally {
    closeSync(file);
  }
}
