/** Explains a "not found" error for a script that exists: the interpreter named in its first line is missing. */

import { closeSync, existsSync, openSync, readSync } from 'node:fs';

/** Linux reads at most this much of the first line. */
const firstLineBytesMax = 256;

/** What to fix in the script at `path`; `undefined` if no problem was found or the file cannot be read. */
export function scriptFault(path: string): string | undefined {
  const line = /^#![ \t]*(?<interpreter>[^\s]+)[^\r\n]*(?<lineEnd>\r?)/.exec(beginningOf(path));
  const { interpreter, lineEnd } = line?.groups ?? {};
  if (lineEnd === '\r') {
    return `${path} has Windows line endings: save it with Unix line endings`;
  }
  if (interpreter === undefined || existsSync(interpreter)) return undefined;
  return `${path} needs ${interpreter}, which does not exist`;
}

function beginningOf(path: string): string {
  try {
    const file = openSync(path, 'r');
    try {
      const bytes = Buffer.alloc(firstLineBytesMax);
      return bytes.toString('utf8', 0, readSync(file, bytes));
    } finally {
      closeSync(file);
    }
  } catch {
    return '';
  }
}
