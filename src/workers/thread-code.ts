/**
 * Locates the code of the worker thread. Normally the code is a file of this package. In a program that was bundled
 * into one file, or that a file tracer has copied in part, the code is a string inside the library.
 */

import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { BundledScripts } from './one-file.ts';
import { loadRe2From } from './re2-inside.ts';

/** The URL of a module, or the source code itself. */
export type ThreadCode = URL | BundledScripts;

/**
 * Finds the code of the worker thread. In a bundled program, this function also loads the RE2 regex library from the
 * bundle, because such a program has no installed RE2 package.
 */
export async function threadCode(): Promise<ThreadCode> {
  const file = fileBesideThis();
  if (file !== undefined && isComplete(file)) return file;
  const { scripts } = await import('./one-file.ts');
  loadRe2From(scripts.re2);
  return scripts;
}

function fileBesideThis(): URL | undefined {
  // `import.meta.url` is undefined in programs that were bundled as CommonJS.
  const here = import.meta.url as string | undefined;
  if (!here?.startsWith('file:')) return undefined;
  // Detect a webpack bundle. In such a bundle, `import.meta.url` is a path from build time and might be wrong.
  if (import.meta.dirname !== dirname(fileURLToPath(here))) return undefined;
  // Build the file name at run time, to hide the file from bundlers. A bundler would copy the file but not its imports.
  // The extension is `.cjs` in the published package, and `.ts` in the source tree.
  const files = ['.cjs', extname(here)].map(
    (end) => new URL(`../workers/folkmoot-thread${end}`, here),
  );
  return files.find((file) => existsSync(file));
}

/** The packages that the thread's file requires. */
const packages = ['ipaddr.js', 'msgpackr/index-no-eval', 're2js', 'xstate'];

/**
 * Whether all that the thread loads is there. A file tracer, such as that of Next.js, can copy the thread's file as a
 * mere asset. If it has followed the file's imports, it has also copied the chunk that is loaded last.
 */
function isComplete(file: URL): boolean {
  try {
    const { resolve } = createRequire(file);
    for (const name of packages) resolve(name);
    // The other two names are those in a source tree.
    const lastChunks = ['hub.cjs', 'sharing/hub.js', 'sharing/hub.ts'];
    return (
      existsSync(join(dirname(resolve('piscina')), 'worker.js')) &&
      lastChunks.some((name) => existsSync(new URL(name, file)))
    );
  } catch {
    return false;
  }
}
