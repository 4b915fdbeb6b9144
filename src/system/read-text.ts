/** Reads text files in UTF-8 or UTF-16. Folkmoot uses this module for every file that a user has written. */

import { isUtf8 } from 'node:buffer';
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';

import { errorCode } from '../model/error-message.ts';

/** Says why a file cannot be read as text. The message is meant for users, and never quotes the file. */
export class TextFault extends Error {}

/**
 * Reads a text file in UTF-8 or UTF-16, and removes its byte-order mark.
 *
 * @throws TextFault if the file is not text or is larger than `bytesMax`. File system errors are passed on.
 */
export function readTextFile(path: string, bytesMax: number): string {
  return decodeText(readBytes(path, bytesMax));
}

const chunkBytes = 64 * 1024;

/** Maximum time to wait for another process to open a named pipe for writing. */
export const pipeWriterMsMax = 2_000;

/** Maximum time to wait for all data from a pipe. The time is long, because the writer may prompt for a password. */
export const pipeMsMax = 60_000;

/**
 * Reads a file, a pipe or a device to its end.
 *
 * @throws TextFault if the data exceeds `bytesMax`, or if reading times out. File system errors are passed on.
 */
export function readBytes(path: string, bytesMax: number): Buffer {
  // Without `O_NONBLOCK`, a pipe that nobody writes to would block the process for ever.
  const file = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  try {
    const stats = fstatSync(file);
    const { size } = stats;
    if (stats.isDirectory()) throw new TextFault('it is a directory, not a file');
    if (size > bytesMax) throw new TextFault(`it has ${size} bytes, at most ${bytesMax} are read`);
    // A pipe reports the size 0, so the bytes must also be counted while reading.
    const chunk = Buffer.allocUnsafe(chunkBytes);
    const chunks: Buffer[] = [];
    const startedAt = performance.now();
    let total = 0;
    for (;;) {
      const count = readAvailable(file, chunk);
      const waitedMs = performance.now() - startedAt;
      if (count === 0 && (total > 0 || !stats.isFIFO())) return Buffer.concat(chunks);
      if (count === 0 && waitedMs > pipeWriterMsMax) {
        throw new TextFault('it is a pipe, and no process writes to it');
      }
      if (count === undefined && waitedMs > pipeMsMax) {
        throw new TextFault(`its writer has not finished after ${pipeMsMax / 1000} s`);
      }
      if (count) chunks.push(Buffer.from(chunk.subarray(0, count)));
      else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2); // Sleeps for 2 ms.
      total += count ?? 0;
      if (total > bytesMax)
        throw new TextFault(`it has more than the ${bytesMax} bytes that are read`);
    }
  } finally {
    closeSync(file);
  }
}

/** Returns the number of bytes read. Returns 0 at the end of the file, and `undefined` if a pipe has no data yet. */
function readAvailable(file: number, buffer: Buffer): number | undefined {
  try {
    return readSync(file, buffer);
  } catch (error) {
    if (errorCode(error) === 'EAGAIN') return undefined;
    throw error;
  }
}

/**
 * Decodes text in UTF-8 or UTF-16, and removes its byte-order mark.
 *
 * @throws TextFault for other encodings. Folkmoot would have to guess the encoding, and a wrong guess garbles the text.
 */
export function decodeText(bytes: Uint8Array): string {
  const encoding = encodingOf(bytes);
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    if (encoding !== 'utf-8')
      throw new TextFault(`it is cut off, or not valid ${encoding.toUpperCase()}`);
    const line = lineOfFault(bytes);
    throw new TextFault(`it is not saved as UTF-8: line ${line} has other characters`);
  }
}

/** Detects the encoding from the byte-order mark. Text without a mark is UTF-16 if its first or second byte is 0. */
function encodingOf([first, second]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  if (first === 0xfe && second === 0xff) return 'utf-16be';
  if (first !== 0 && second === 0) return 'utf-16le';
  return first === 0 && second !== 0 && second !== undefined ? 'utf-16be' : 'utf-8';
}

/** The number of the first line that is not valid UTF-8. */
function lineOfFault(bytes: Uint8Array): number {
  let line = 1;
  for (let start = 0; start < bytes.length; line += 1) {
    const end = bytes.indexOf(0x0a, start);
    const next = end === -1 ? bytes.length : end + 1;
    if (!isUtf8(bytes.subarray(start, next))) return line;
    start = next;
  }
  return line;
}
