/** Recovers the original bytes of a command-line argument. Node.js loses bytes that are not valid UTF-8. */

import { readFileSync } from 'node:fs';

/** The character that Node.js puts in place of invalid UTF-8. */
const replacement = '\uFFFD';

export function argumentBytes(argument: string): Uint8Array {
  const asRead = Buffer.from(argument);
  return argument.includes(replacement) ? (asGiven(argument) ?? asRead) : asRead;
}

/** Finds an argument's original bytes in the command line (Linux only). If several arguments match, the last wins. */
function asGiven(argument: string): Uint8Array | undefined {
  let all: string;
  try {
    all = readFileSync('/proc/self/cmdline', 'latin1');
  } catch {
    return undefined;
  }
  return all
    .split('\0')
    .map((one) => Buffer.from(one, 'latin1'))
    .findLast((bytes) => bytes.toString() === argument);
}
