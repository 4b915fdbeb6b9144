/** Refuses a Node.js that is too old. npm only warns of one, and the program would fail later, in some timer. */

import { FolkmootError } from '../../model/error.ts';

export function refuseOldNode(): void {
  if (isNewEnough()) return;
  throw new FolkmootError(
    'ERR_RUNTIME',
    `Folkmoot needs Node.js 26.4 or later, but this is ${process.version}. Install a current Node.js.`,
    { version: process.version },
  );
}

function isNewEnough(): boolean {
  // Deno has the features of the language that Folkmoot needs, but reports an older version of Node.js.
  if ('deno' in process.versions) return Object.hasOwn(Map.prototype, 'getOrInsertComputed');
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  return major > 26 || (major === 26 && minor >= 4);
}
