/** Copies the type declarations that the package's exports reach from `build` to `dist`. */

import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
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
    const text = readFileSync(join(root, 'build', path), 'utf8');
    for (const [, imported] of text.matchAll(relativeImport)) {
      reached.add(join(dirname(path), `${imported}.d.ts`));
    }
    const target = join(root, 'dist', path);
    mkdirSync(dirname(target), { recursive: true });
    // The bundles are indented with tabs too, which makes the package smaller.
    writeFileSync(target, text.replaceAll(/(?<=^(?: {4})*) {4}/gm, '\t'));
  }
  for (const target of Object.values(exports)) if (target.types !== undefined) putBeside(target);
  const shared = [exports['.'].types, exports['./registry'].types];
  // The machines also run where the types of Node.js are missing, so their entry exports all that it mentions.
  const complete = new Set([exports['.'].types, exports['./machines'].types]);
  for (const entry of entries) if (!complete.has(entry)) loadWith(entry, shared);
}

/**
 * The compiler names a type only by an import path that it has loaded. So a program that imports only `folkmoot/etcd`
 * could not export a value whose inferred type has a `ServiceInstance`.
 */
function loadWith(entry, shared) {
  for (const other of shared.filter((path) => path !== entry)) {
    appendFileSync(join(root, entry), `import '${specifierOf(other, entry)}';\n`);
  }
}

function specifierOf(types, importer) {
  return posix.relative(posix.dirname(importer), types).replace(/\.d\.ts$/, '.js');
}

/** A program that imports `dist/<subpath>/index.js` by its path finds the types only beside that file. */
function putBeside({ types, default: code }) {
  const beside = code.replace(/\.js$/, '.d.ts');
  if (beside === types) return;
  const from = specifierOf(types, beside);
  const hasDefault = / as default\b/.test(readFileSync(join(root, types), 'utf8'));
  const lines = [
    `export * from '${from}';`,
    ...(hasDefault ? [`export { default } from '${from}';`] : []),
  ];
  writeFileSync(join(root, beside), `${lines.join('\n')}\n`);
}
