/**
 * Runs the public integration tests of the latest release, unchanged, against the current build. A test is public if it
 * reaches Folkmoot only as a user does: through the package's exports and its command.
 */

import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { defineConfig } from 'vitest/config';

const commit = '8377dd1a';
const present = resolve(import.meta.dirname, '../..');
const root = join(present, '.cache', 'released-tests');
const folder = join(root, 'test', 'integration');

/** These files test the release's own repository, and not the package. */
const aboutTheRepository = new Set([
  'package/dockerfile.test.ts',
  'package/install.test.ts',
  'node/start-command.test.ts',
]);

/** The names of the tests that are left out, each with its reason. */
const leftOut = [
  // It fails on any version if the machine needs more than the 5 s of the grace period to restart an agent.
  'never lets another member see a healthy service vanish',
  // It expects `Check` to say NOT_SERVING while the registry still lists the instance as passing. An instance now has
  // one status (see UPGRADING.md). The current version of the test has all its other assertions.
  'reports its health and its maintenance through the standard health service',
];

checkOut();

export default defineConfig({
  root,
  test: {
    name: 'released',
    include: publicTests(),
    tags: [{ name: 'long' }],
    testNamePattern: `^(?!.*(?:${leftOut.join('|')}))`,
    server: { deps: { external: [/\/(?:build|dist)\/.*\.js$/] } },
    // The ports of the project `integration`, which has ended by now.
    env: { FOLKMOOT_TEST_PROJECT: '3' },
    isolate: false,
    maxWorkers: 2,
    maxConcurrency: 2,
    testTimeout: 120_000,
    hookTimeout: 120_000,
  },
});

/** Lays out the release's files, with the current package in the place of its own. */
function checkOut(): void {
  rmSync(root, { recursive: true, force: true });
  mkdirSync(join(root, '.cache'), { recursive: true });
  const input = execFileSync('git', ['archive', commit], { cwd: present, maxBuffer: Infinity });
  execFileSync('tar', ['-x', '-C', root], { input });
  cpSync(join(present, 'package.json'), join(root, 'package.json'));
  for (const path of ['dist', 'build', 'node_modules', '.cache/peers.json']) {
    symlinkSync(join(present, path), join(root, path));
  }
}

function publicTests(): string[] {
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.test.ts') && !aboutTheRepository.has(path))
    .map((path) => join(folder, path))
    .filter((file) => !usesInternals(file))
    .map((file) => relative(root, file));
}

/** Whether a test, or a file of the integration tests that it imports, loads an internal module. */
function usesInternals(file: string): boolean {
  const text = readFileSync(file, 'utf8');
  if (text.includes('/build/')) return true;
  return [...text.matchAll(/^import (?!type )[^;]*? from '(\.[^']*)';/gm)]
    .map(([, path = '']) => resolve(dirname(file), path))
    .filter((path) => !path.endsWith('/src/ports/rpc/index.ts'))
    .some((path) =>
      path.startsWith(folder) ? usesInternals(path) : path.includes(`${root}/src/`),
    );
}
