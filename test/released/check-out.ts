/** Lays out the files of a release around the current package. */

import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';

export const present = resolve(import.meta.dirname, '../..');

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

/** Returns a folder with the release's files, and with the current package in the place of its own. */
export function checkOut(commit: string): string {
  const root = join(present, '.cache', `tests-${commit}`);
  if (!existsSync(root)) {
    const draft = mkdtempSync(`${root}-`);
    // Some tests run the agent as another user.
    chmodSync(draft, 0o755);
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
