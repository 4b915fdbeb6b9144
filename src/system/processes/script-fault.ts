/** Explains why a script fails with "not found" although the file exists. The cause is a faulty `#!` line. */

import { closeSync, existsSync, openSync, readSync } from 'node:fs';

/** Maximum number of bytes that Linux reads from a script's first line. */
const firstLineBytesMax = 256;

/** Returns advice on how to fix a script's `#!` line. Returns `undefined` if the line is fine or unreadable. */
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
