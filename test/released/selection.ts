/** Chooses among the test files of the latest release. Paths are relative to the root of its files. */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { entries } from './check-out.ts';
import { codeOf, filesAt, isModule, pathsNamedBy } from './modules.ts';

export type Kind = 'integration' | 'sim';

/** The modules of `src` that a public test may import: exports, and tools that are not under test. */
const allowed = {
  integration: ['src/ports/rpc/index.ts'],
  sim: [...entries.keys(), 'src/model/deferred.ts', 'src/model/random.ts'],
};

/** These files test the release's own repository, and not the package. */
const aboutTheRepository = new Set([
  'test/integration/node/start-command.test.ts',
  'test/integration/package/dockerfile.test.ts',
  'test/integration/package/install.test.ts',
  'test/integration/package/set-up.test.ts',
]);

/** These files describe the test machine, or start processes on it. A change to them changes no test. */
const aboutTheMachine = new Set([
  'package-lock.json',
  'scripts/start.mjs',
  'test/support/processes/child.ts',
  'test/support/machine/host.ts',
  'test/support/machine/peer-records.ts',
  'test/support/machine/ports.ts',
]);

/** These folders hold the product and what is generated from it, or are the same for all releases. */
const notOfTheTests = ['src', 'build', 'dist', 'docs/api', 'node_modules', '.cache'];

const isIn = (folder: string, path: string): boolean => `${path}/`.startsWith(`${folder}/`);

/** The tests that reach Folkmoot only as a user does: through the package's exports and its command. */
export function publicTests(root: string, kind: Kind): string[] {
  const folder = join('test', kind);
  const isInternal = (path: string): boolean =>
    isIn('build', path) || (path.startsWith('src/') && !allowed[kind].includes(path));
  const usedBy = usage(root, (path) => isIn(folder, path));
  return filesAt(root, folder)
    .filter((file) => file.endsWith('.test.ts') && !aboutTheRepository.has(file))
    .filter((test) => !usedBy(test).some(isInternal));
}

/** The tests that differ from their copies in `present`, in their own code or in a file that they use. */
export function changedTests(root: string, present: string, tests: readonly string[]): string[] {
  const isInput = (path: string): boolean =>
    !aboutTheMachine.has(path) && !notOfTheTests.some((folder) => isIn(folder, path));
  const usedBy = usage(root, isInput);
  const inputs = new Set(tests.flatMap(usedBy).filter(isInput));
  const changed = new Set([...inputs].filter((file) => isChanged(file, root, present)));
  return tests.filter((test) => usedBy(test).some((file) => changed.has(file)));
}

/** Returns a function that lists a test and all that it names. It opens only what passes `isOpened`. */
function usage(root: string, isOpened: (path: string) => boolean): (test: string) => string[] {
  const named = new Map<string, string[]>();
  const namedBy = (file: string): string[] =>
    pathsNamedBy(root, file).flatMap((path) => (isOpened(path) ? filesAt(root, path) : [path]));
  return (test) => {
    const used = new Set([test]);
    for (const file of used) {
      if (!named.has(file)) named.set(file, isModule(file) && isOpened(file) ? namedBy(file) : []);
      for (const path of named.get(file)!) used.add(path);
    }
    return [...used];
  };
}

/** A module's comments, layout and test titles do not count, nor does the version number in another file. */
function isChanged(file: string, root: string, present: string): boolean {
  if (!existsSync(join(present, file))) return true;
  const [before, now] = [read(root, file), read(present, file)];
  if (before === now) return false;
  if (isModule(file)) return codeOf(root, file) !== codeOf(present, file);
  const [earlier, later] = [versionIn(root), versionIn(present)];
  return before.replaceAll(later, earlier) !== now.replaceAll(later, earlier);
}

/** The `package.json` in a release's folder is the current one. */
function versionIn(folder: string): string {
  return JSON.parse(read(folder, 'package-lock.json')).version;
}

function read(folder: string, file: string): string {
  return readFileSync(join(folder, file), 'utf8');
}
