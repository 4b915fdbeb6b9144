/**
 * Loads RE2 only when the first expression is compiled. Most nodes never need RE2, and loading it costs about 6 MB and
 * 30 ms in each thread.
 */

import { createRequire } from 'node:module';
import type { RE2JS } from 're2js';

export interface Re2Library {
  readonly RE2JS: typeof RE2JS;
}

/** Loads the RE2 module. Repeated calls are cheap, because Node.js caches the module. */
let load = (): Re2Library => createRequire(import.meta.url)('re2js') as Re2Library;

/** Replaces the function that loads RE2. A bundled program needs this, because it has no installed RE2 package. */
export function loadRe2By(other: () => Re2Library): void {
  load = other;
}

/** Compiles an expression. Throws if it is not valid RE2. */
export function compileRe2(expression: string): RE2JS {
  return load().RE2JS.compile(expression);
}
