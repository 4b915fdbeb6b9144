/**
 * Locates the code of the worker thread. Normally that is a file of this package. In a program that was bundled into
 * one file, it is a string inside the bundle.
 */

import { existsSync } from 'node:fs';
import { dirname, extname } from 'node:path';
import { fileURLToPath } from 'node:url';

import { loadRe2By } from '../wire/re2.ts';

/** The URL of a module, or the source code of a script. */
export type ThreadCode = URL | string;

/**
 * Finds the code of the worker thread. In a bundled program, this also loads the RE2 regex library from the bundle,
 * because the RE2 package is not installed there.
 */
export async function threadCode(): Promise<ThreadCode> {
  const file = fileBesideThis();
  if (file !== undefined) return file;
  const { loadRe2, threadText } = await import('./one-file.ts');
  loadRe2By(loadRe2);
  return threadText;
}

function fileBesideThis(): URL | undefined {
  // `import.meta.url` is undefined in programs that were bundled as CommonJS.
  const here = import.meta.url as string | undefined;
  if (!here?.startsWith('file:')) return undefined;
  // Give up if the program was bundled with webpack, which replaces `import.meta.url` with the path at build time.
  if (import.meta.dirname !== dirname(fileURLToPath(here))) return undefined;
  // Compute the file name, so that bundlers cannot detect the file and copy it without its imports. The extension is
  // `.cjs` in the published package. In the source tree, it is this module's own extension.
  const files = ['.cjs', extname(here)].map(
    (end) => new URL(`../workers/folkmoot-thread${end}`, here),
  );
  return files.find((file) => existsSync(file));
}
