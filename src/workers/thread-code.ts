/**
 * Locates the code of the worker thread: a file of this package or, in a program bundled into one file, a
 * string inside that program.
 */

import { existsSync } from 'node:fs';
import { dirname, extname } from 'node:path';
import { fileURLToPath } from 'node:url';

import { loadRe2By } from '../wire/re2.ts';

/** The URL of a module, or the source code of a script. */
export type ThreadCode = URL | string;

/**
 * Finds the code of the thread. In a bundled program RE2 is not installed as a package either, so it is
 * loaded from the bundle, too.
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
  // webpack replaces `import.meta.url` by the module's path at build time, which is not where the program
  // runs.
  if (import.meta.dirname !== dirname(fileURLToPath(here))) return undefined;
  // The file name is computed, because a bundler that recognised it would copy the file without its imports.
  // The thread is CommonJS in the package, and has this module's extension in the source tree.
  const files = ['.cjs', extname(here)].map(
    (end) => new URL(`../workers/folkmoot-thread${end}`, here),
  );
  return files.find((file) => existsSync(file));
}
