/** Refuses a Node.js that is too old. npm only warns of one, and the program would fail later, in some timer. */

import { FolkmootError } from '../../model/error.ts';

/** Looks for a feature of Node.js 26, because Deno has the features, but reports an older version. */
export function refuseOldNode(): void {
  if (Object.hasOwn(Map.prototype, 'getOrInsertComputed')) return;
  throw new FolkmootError(
    'ERR_RUNTIME',
    `Folkmoot needs Node.js 26.4 or later, but this is ${process.version}. Install a current Node.js.`,
    { version: process.version },
  );
}
