/** Reads text files in UTF-8 or UTF-16. Folkmoot uses this module for every file that a user has written. */

import { constants, createReadStream, openSync, readFileSync, statSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { stat } from 'node:fs/promises';
import { Socket } from 'node:net';

import { decodeMarked } from './decode-marked.ts';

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

/** Like {@link readTextFile}, but does not block the thread, and reads a pipe too. */
export async function loadTextFile(path: string, bytesMax: number): Promise<string> {
  return decodeText(await loadBytes(path, bytesMax));
}

/**
 * Reads a file that Folkmoot also writes.
 *
 * @throws TextFault if it is larger than `bytesMax`, or no regular file. File system errors are passed on.
 */
export function readBytes(path: string, bytesMax: number): Buffer {
  const stats = statSync(path);
  assertReadable(stats, bytesMax);
  // A pipe could block the thread for ever, and a device need not end.
  if (!stats.isFile()) throw new TextFault('it is a pipe or a device, not a file');
  return readFileSync(path);
}

/**
 * Reads a file, a pipe or a device to its end.
 *
 * @throws TextFault if the data exceeds `bytesMax`, or if a pipe stays silent. File system errors are passed on.
 */
export async function loadBytes(path: string, bytesMax: number): Promise<Buffer> {
  // The system's error would quote the path, and so the private key.
  if (path.includes('-----BEGIN ')) throw new TextFault('it is PEM text, not the path of a file');
  const stats = await stat(path);
  assertReadable(stats, bytesMax);
  const chunks: Buffer[] = [];
  let total = 0;
  for await (const chunk of streamOf(path, stats)) {
    // A pipe reports the size 0, so the bytes must also be counted while reading.
    total += chunk.length;
    if (total > bytesMax)
      throw new TextFault(`it has more than the ${bytesMax} bytes that are read`);
    chunks.push(chunk);
  }
  if (total === 0 && stats.isFIFO())
    throw new TextFault('it is a pipe, and nothing was written to it');
  return Buffer.concat(chunks);
}

/** Maximum time to wait for data from a pipe. The time is long, because the writer may prompt for a password. */
export const pipeMsMax = 60_000;

/** A file stream would wait for a pipe's writer in a thread of libuv, and until then the process could not exit. */
function streamOf(path: string, stats: Stats): AsyncIterable<Buffer> {
  if (!stats.isFIFO()) return createReadStream(path);
  const fd = openSync(path, constants.O_RDONLY | constants.O_NONBLOCK);
  const pipe = new Socket({ fd, writable: false });
  const silence = `it is a pipe, and nothing was written to it for ${pipeMsMax / 1000} s`;
  return pipe.setTimeout(pipeMsMax, () => pipe.destroy(new TextFault(silence)));
}

function assertReadable(stats: Stats, bytesMax: number): void {
  const { size } = stats;
  if (stats.isDirectory()) throw new TextFault('it is a directory, not a file');
  if (size > bytesMax) throw new TextFault(`it has ${size} bytes, at most ${bytesMax} are read`);
}

/**
 * Decodes UTF-8, or the UTF-16 that a byte-order mark announces, and removes the mark.
 *
 * @throws TextFault for other encodings, because a wrong guess would garble the text.
 */
export function decodeText(bytes: Uint8Array): string {
  try {
    return decodeMarked(bytes, { fatal: true });
  } catch {
    throw new TextFault('it is not saved as UTF-8, or it is cut off');
  }
}
