/** Makes sure that the npm packages of the lock file are installed and that `dist` is what `src` says. */

import {
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { copyDeclarations } from './declarations.mjs';
import { capture, root, show } from './run.mjs';

/** A build writes this file last. */
const lastBuilt = join(root, 'build', 'workers', 'folkmoot-thread.cjs');

/** Installs the npm packages if one of the lock file is missing or of another version. */
export function ensurePackages() {
  if (arePackagesInstalled()) return;
  console.log('Installing the npm packages …');
  // On Windows npm is a batch file, which only a shell can run.
  if (!show('npm ci --no-audit --no-fund --loglevel=error', [], { shell: true })) {
    throw new Error('npm ci failed; its output is above');
  }
}

/** Builds the package if a source file is newer than what was built last. */
export function ensureBuilt() {
  if (isBuilt()) return;
  build();
}

/**
 * Makes `dist`, the package, anew: its types by the compiler, its code by the bundler. The compiled modules are
 * left in `build`, for tests that exchange some of them.
 */
export function build() {
  for (const folder of ['build', 'dist'])
    rmSync(join(root, folder), { recursive: true, force: true });
  for (const command of [
    [tsc(), '-p', 'tsconfig.build.json'],
    [bundler(), '--config', 'rolldown.config.mjs'],
  ]) {
    const result = capture(process.execPath, command);
    if (!result.ok) throw new Error(`the build failed\n${result.stdout}${result.stderr}`);
  }
  copyDeclarations();
  keepReleasedFile();
  shareThread();
}

/** The compiled modules run the bundled thread too, which starts in a fraction of the time. */
function shareThread() {
  const text = "module.exports = require('../../dist/workers/folkmoot-thread.cjs');\n";
  writeFileSync(lastBuilt, text);
}

/** Programs that name the file of `folkmoot/http` itself find it where 0.1.0 had it. */
function keepReleasedFile() {
  const folder = join(root, 'dist', 'http-agent');
  mkdirSync(folder);
  writeFileSync(join(folder, 'index.js'), "export * from '../http/index.js';\n");
}

/** Compiles the example of the distributed log, which runs on Nodes that do not read TypeScript. */
export function compileLogExample() {
  const project = join('examples', 'distributed-log', 'tsconfig.json');
  const result = capture(process.execPath, [tsc(), '-p', project]);
  if (!result.ok) throw new Error(`the example does not compile\n${result.stdout}`);
}

/** Whether there is what builds; `npm install --omit=dev` leaves it out. */
export function areToolsInstalled() {
  return [tsc(), bundler()].every((path) => existsSync(path));
}

function bundler() {
  return join(root, 'node_modules', 'rolldown', 'bin', 'cli.mjs');
}

function tsc() {
  return join(root, 'node_modules', 'typescript', 'bin', 'tsc');
}

function arePackagesInstalled() {
  const installed = join(root, 'node_modules', '.package-lock.json');
  if (!existsSync(installed)) return false;
  const wanted = packagesOf(join(root, 'package-lock.json'));
  const present = packagesOf(installed);
  // Optional packages are the builds for other platforms: they are rightly absent.
  return Object.entries(wanted).every(
    ([path, { version, optional }]) =>
      path === '' || optional === true || present[path]?.version === version,
  );
}

function packagesOf(lockFile) {
  return JSON.parse(readFileSync(lockFile, 'utf8')).packages;
}

function isBuilt() {
  if (!existsSync(lastBuilt) || !existsSync(join(root, 'dist', 'index.js'))) return false;
  // Folders count too, because only their time shows that a file was removed.
  const sources = ['src', 'ui'].flatMap((folder) =>
    ['', ...readdirSync(join(root, folder), { recursive: true })].map((path) =>
      join(root, folder, path),
    ),
  );
  const others = [
    'package.json',
    'package-lock.json',
    'rolldown.config.mjs',
    'tsconfig.build.json',
    'tsconfig.json',
  ];
  const files = [...sources, ...others.map((name) => join(root, name))];
  return files.every((file) => statSync(file).mtimeMs <= statSync(lastBuilt).mtimeMs);
}
