/** Sorts the test files by their text, so that Vitest need not load a file to find that it belongs to another run. */

import { readFileSync, readdirSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';

const root = resolve(import.meta.dirname, '../..');
const read = (file: string): string => readFileSync(join(root, file), 'utf8');

/** The files in a folder of `test` that can have tests for a filter: `long`, `!long`, `heavy` or none. */
export function testFiles(folder: string, filter: string | undefined): string[] {
  return readdirSync(join(root, 'test', folder), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.test.ts'))
    .map((path) => join('test', folder, path))
    .filter((file) => {
      if (filter === undefined) return true;
      if (filter === '!long') return !read(file).includes('// @module-tag long');
      return new RegExp(`@module-tag ${filter}|'${filter}'`).test(withHelpers(file));
    });
}

/** Whether a file uses real sockets, processes, threads or temporary files, or waits in real time. */
export function doesIo(file: string): boolean {
  const text = withHelpers(file);
  const io =
    /^import (?!type).*'node:(?:net|tls|dgram|http[s2]?|child_process|worker_threads)'|\bmkdtemp|\bcreateNode\(|\/wait-for\.ts/m;
  // The simulator replaces the sockets.
  return io.test(text) && !/\bstartCluster\b/.test(text);
}

function withHelpers(file: string, seen = new Set<string>()): string {
  if (seen.has(file) || !file.startsWith('test')) return '';
  seen.add(file);
  const text = read(file);
  const imports = [...text.matchAll(/^import (?!type )[^;]*? from '(\.[^']*\.ts)';/gm)];
  return (
    text + imports.map(([, path = '']) => withHelpers(join(dirname(file), path), seen)).join('')
  );
}
