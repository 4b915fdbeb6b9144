/** Copies the type declarations that the package's exports reach from `build` to `dist`. */

import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, posix, relative } from 'node:path';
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
  for (const target of Object.values(exports)) if (target.types !== undefined) putBeside(target);
}

/** A program that imports `dist/<subpath>/index.js` by its path finds the types only beside that file. */
function putBeside({ types, default: code }) {
  const beside = code.replace(/\.js$/, '.d.ts');
  if (beside === types) return;
  const from = posix.relative(posix.dirname(beside), types).replace(/\.d\.ts$/, '.js');
  const hasDefault = / as default\b/.test(readFileSync(join(root, types), 'utf8'));
  const lines = [
    `export * from '${from}';`,
    ...(hasDefault ? [`export { default } from '${from}';`] : []),
  ];
  writeFileSync(join(root, beside), `${lines.join('\n')}\n`);
}
