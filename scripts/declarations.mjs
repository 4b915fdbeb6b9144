/** Copies the type declarations that the package's exports reach from `build` to `dist`. */

import { cpSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { root } from './run.mjs';

/** A relative import as the compiler writes it: `from './a.ts'`, `import './a.ts'` or `import("./a.ts")`. */
const relativeImport = /\b(?:from |import[ (])['"](\.[^'"]*)\.[jt]s['"]/g;

export function copyDeclarations() {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const entries = Object.values(exports).flatMap(({ types }) => types ?? []);
  const reached = new Set(entries.map((path) => relative('dist', path)));
  // A set's iterator also visits the entries that are added on the way.
  for (const path of reached) {
    const compiled = join(root, 'build', path);
    for (const [, imported] of readFileSync(compiled, 'utf8').matchAll(relativeImport)) {
      reached.add(join(dirname(path), `${imported}.d.ts`));
    }
    cpSync(compiled, join(root, 'dist', path));
  }
}
