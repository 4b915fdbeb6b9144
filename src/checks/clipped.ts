/** Truncates the output of a check to the maximum stored size. */

import { Buffer } from 'node:buffer';

import { withoutCredentials } from '../model/checks/check-result.ts';
import { limits } from '../wire/limits.ts';

/** Maximum size of a stored check output, in bytes of UTF-8. */
const { checkOutputBytesMax } = limits;

/** Removes credentials from a text, and truncates it to `bytesMax` bytes without splitting a character. */
export function clipped(output: string, bytesMax: number = checkOutputBytesMax): string {
  const text = withoutCredentials(output);
  // A UTF-16 unit needs at most three bytes in UTF-8. So a short text always fits, and there is no need to encode it.
  if (text.length * 3 <= bytesMax) return text;
  const bytes = Buffer.from(text);
  if (bytes.length <= bytesMax) return text;
  let end = bytesMax;
  while (end > 0 && isContinuation(bytes[end])) end -= 1;
  return bytes.toString('utf8', 0, end);
}

/** Appends as much of the end of `printed` to `remark` as fits into `bytesMax`. The end names the step that hangs. */
export function withPrinted(
  remark: string,
  printed: string,
  bytesMax: number = checkOutputBytesMax,
): string {
  const bytes = Buffer.from(withoutCredentials(printed).trim());
  let start = Math.max(0, bytes.length - (bytesMax - Buffer.byteLength(`${remark}: `)));
  while (isContinuation(bytes[start])) start += 1;
  if (start >= bytes.length) return clipped(remark, bytesMax);
  return `${clipped(remark)}: ${bytes.toString('utf8', start)}`;
}

/** Keeps the last `checkOutputBytesMax` bytes of a stream. */
export class Tail {
  #bytes = Buffer.alloc(0);
  #isCut = false;

  get isCut(): boolean {
    return this.#isCut;
  }

  push(piece: Uint8Array): void {
    const kept = Buffer.concat([this.#bytes, piece.subarray(-checkOutputBytesMax)]);
    this.#isCut ||= this.#bytes.length + piece.length > checkOutputBytesMax;
    this.#bytes = Buffer.from(kept.subarray(-checkOutputBytesMax));
  }

  toString(): string {
    let start = 0;
    if (this.#isCut) while (isContinuation(this.#bytes[start])) start += 1;
    return this.#bytes.toString('utf8', start);
  }
}

/** Whether this is a UTF-8 continuation byte, rather than the first byte of a character. */
function isContinuation(byte: number | undefined): boolean {
  return byte !== undefined && (byte & 0xc0) === 0x80;
}
