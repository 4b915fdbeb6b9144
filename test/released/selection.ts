/** Lays out the files of a release, and chooses among its tests. */

import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { basename, dirname, extname, join, relative, resolve } from 'node:path';

export const present = resolve(import.meta.dirname, '../..');

export type Kind = 'integration' | 'sim';

const read = (file: string): string => readFileSync(file, 'utf8');
const git = (...args: string[]): Buffer =>
  execFileSync('git', args, { cwd: present, maxBuffer: Infinity });
const manifest = read(join(present, 'package.json'));

/** The built file of each export of the package, by the path of its source. */
export const entries = new Map(
  Object.values<string | { types: string; default: string }>(JSON.parse(manifest).exports)
    .filter((entry) => typeof entry !== 'string')
    .map((entry) => [
      entry.types.replace(/^\.\/dist(.*)\.d\.ts$/, 'src$1.ts'),
      join(present, entry.default),
    ]),
);

/** The modules of `src` that a public test may import: exports, and tools that are not under test. */
const allowed = {
  integration: new Set(['src/ports/rpc/index.ts']),
  sim: new Set([...entries.keys(), 'src/model/deferred.ts', 'src/model/random.ts']),
};

/** These files test the release's own repository, and not the package. */
const aboutTheRepository =
  /(?:package\/dockerfile|package\/install|package\/set-up|node\/start-command)\.test\.ts$/;

/** These files describe the test machine, or start processes on it. A change to them changes no test. */
const aboutTheMachine =
  /^(?:package(?:-lock)?\.json|test\/support\/(?:peer-records|host|ports|child)\.ts)$/;

/** Returns a folder with the release's files, and with the current package in the place of its own. */
export function checkOut(commit: string): string {
  const root = join(present, '.cache', `tests-${commit}`);
  if (!existsSync(root)) {
    const draft = mkdtempSync(`${root}-`);
    mkdirSync(join(draft, '.cache'));
    execFileSync('tar', ['-x', '-C', draft], { input: git('archive', commit) });
    // The release's own `npm start` would build the release, in the place of the current package.
    const start = 'scripts/start.mjs';
    rmSync(join(draft, start));
    for (const path of ['dist', 'build', 'node_modules', '.cache/peers.json', start]) {
      symlinkSync(relative(dirname(join(root, path)), join(present, path)), join(draft, path));
    }
    try {
      renameSync(draft, root);
    } catch (error) {
      // Two runs start side by side, and the other one may be first.
      rmSync(draft, { recursive: true });
      if (!existsSync(root)) throw error;
    }
  }
  const file = join(root, 'package.json');
  if (read(file) !== manifest) {
    // Another run may be reading the file.
    writeFileSync(`${file}.${process.pid}`, manifest);
    renameSync(`${file}.${process.pid}`, file);
  }
  return root;
}

/** The tests that reach Folkmoot only as a user does: through the package's exports and its command. */
export function publicTests(root: string, kind: Kind): string[] {
  const folder = join('test', kind);
  const usesInternals = (file: string): boolean => {
    const text = read(join(root, file));
    if (text.includes('/build/')) return true;
    return [...text.matchAll(/^import (?!type )[^;]*? from '(\.[^']*)';/gm)]
      .map(([, path = '']) => join(dirname(file), path))
      .some((path) =>
        path.startsWith(folder)
          ? usesInternals(path)
          : path.startsWith('src/') && !allowed[kind].has(path),
      );
  };
  return readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.test.ts') && !aboutTheRepository.test(path))
    .map((path) => join(folder, path))
    .filter((file) => !usesInternals(file));
}

/** The tests in which the next release changed or dropped an assertion. Its own copies stand in for the others. */
export function rewrittenBy(next: string, commit: string, tests: readonly string[]): string[] {
  const diffs = String(
    git('diff', '-w', '-U0', '--no-color', '--no-renames', commit, next, '--', ...tests),
  )
    .split(/^diff --git /m)
    .filter((diff) => /^-.*\bexpect\(/m.test(diff));
  return tests.filter((file) => diffs.some((diff) => diff.includes(file)));
}

/** The tests that differ from their current copies, in their own text or in a file that they use. */
export function changedSince(commit: string, root: string, tests: readonly string[]): string[] {
  const changed = String(
    git('diff', '--name-only', '--no-renames', '--diff-filter=a', commit, '--', ':!src'),
  )
    .split('\n')
    .filter((path) => path !== '' && !aboutTheMachine.test(path) && !differsOnlyInTags(root, path));
  // A test may compose the path of a program, a page or an example. So a mention of its name or folder counts.
  const mentions = changed.flatMap((path) => [
    ...(['.ts', ''].includes(extname(path)) ? [] : [basename(path)]),
    ...(/^(?:docs|examples|packaging)(?=\/)|fixtures|vectors/.exec(path) ?? []),
  ]);
  return tests.filter((test) =>
    [...filesOf(root, test)].some(
      ([file, code]) => changed.includes(file) || mentions.some((name) => code.includes(name)),
    ),
  );
}

/** A tag moves a test to another run, and changes none of its assertions. */
function differsOnlyInTags(root: string, path: string): boolean {
  const untagged = (folder: string): string =>
    read(join(folder, path))
      .replaceAll(/^\/\/ @module-tag .*\n/gm, '')
      .trimStart();
  return existsSync(join(present, path)) && untagged(root) === untagged(present);
}

/** The code of a file and of those that it names by a relative path, without the product and the comments. */
function filesOf(
  root: string,
  file: string,
  found = new Map<string, string>(),
): Map<string, string> {
  if (found.has(file) || /^(?:src|dist|build|node_modules)\//.test(file)) return found;
  if (statSync(join(root, file), { throwIfNoEntry: false })?.isFile() !== true) return found;
  const code = read(join(root, file)).replaceAll(/^\s*(?:\/\/|\/?\*).*/gm, '');
  found.set(file, code);
  for (const [, path = ''] of code.matchAll(/'([\w./-]+\.[cm]?[jt]s)'/g))
    filesOf(root, join(dirname(file), path), found);
  return found;
}
