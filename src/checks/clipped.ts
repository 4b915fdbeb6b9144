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
  // jsdom has no `TextEncoder`, so this module must not need one when it loads.
  return text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(bytesMax)).read);
}

/** Appends as much of the end of `printed` to `remark` as fits into `bytesMax`. The end names the step that hangs. */
export function withPrinted(
  remark: string,
  printed = '',
  bytesMax: number = checkOutputBytesMax,
): string {
  const bytes = Buffer.from(withoutCredentials(printed).trim());
  const room = bytesMax - Buffer.byteLength(`${remark}: `);
  const end = fromWholeCharacter(bytes.subarray(Math.max(0, bytes.length - room)));
  return end === '' ? clipped(remark, bytesMax) : `${clipped(remark)}: ${end}`;
}

/** Decodes the end of a text in UTF-8, which may begin in the middle of a character. */
export function fromWholeCharacter(bytes: Buffer): string {
  const start = bytes.findIndex((byte) => (byte & 0xc0) !== 0x80);
  return start === -1 ? '' : bytes.toString('utf8', start);
}
