/**
 * Packs the package as npm would publish it, looks at what is in it, installs it in an empty folder as a
 * user would, and uses it there: types by the three ways of resolving them, with and without the optional
 * packages, with the newest and the oldest RxJS and XState; a node with its worker thread; a cluster, also
 * required, and bundled into one file; the command.
 * What is missing from the package shows here. What was tried with other tools is in docs/PACKAGING.md.
 */

import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { publint } from 'publint';
import { formatMessage } from 'publint/utils';
import { rolldown } from 'rolldown';
import { hasSource } from './packages.mjs';
import { capture, root } from './run.mjs';

/** Bytes of the package as it is downloaded, and unpacked. To be raised on purpose only. */
const packedBytesMax = 2_300_000;
const unpackedBytesMax = 8_600_000;
/** Bytes of the page for people as a browser loads it, compressed. */
const pageBytesMax = 100_000;

const needed = [
  'dist/agent/command.cjs',
  'CHANGELOG.md',
  'LICENSE',
  'README.md',
  'package.json',
  'dist/THIRD-PARTY-LICENSES.txt',
  'dist/agent/package.json',
  'dist/http-agent/index.js',
];
/** The only other things that belong into it, besides what is compiled. */
const others =
  /^(?:docs\/.*\.md|packaging\/(?:folkmoot\.service|config\/[\w.-]+\.json|prometheus\/[\w-]+\.(?:json|yml)|(?:kubernetes|compose)\/(?:\w+\.yaml|Dockerfile)))$/;

const peers = ['undici', '@grpc/grpc-js', '@opentelemetry/api', 'fastify', 'fast-check'];
const verbTimeoutMs = 30_000;

const home = mkdtempSync(join(place(), 'folkmoot-package-'));
try {
  const packed = pack();
  look(packed);
  await weighPage();
  await lint(packed);
  install(packed);
  compile('tsconfig.json');
  compile('tsconfig.node16.json');
  compile('tsconfig.bundler.json');
  run('without-peers.mjs');
  run('streams-and-machines.mjs');
  run('cluster.mjs');
  run('require.cjs');
  await runBundled();
  for (const name of peers) link(name);
  compile('tsconfig.peers.json');
  compile('tsconfig.peers-bundler.json');
  run('with-peers.mjs');
  tryCommand();
  tryOldest();
  const { files, size, unpackedSize } = packed;
  console.log(
    `The package holds ${files.length} files, ${kilobytes(size)} packed and ${kilobytes(unpackedSize)} ` +
      'unpacked; installed in an empty folder it works.',
  );
} finally {
  rmSync(home, { recursive: true, force: true });
}

/** Where nothing lies above that would be found in place of what is missing. */
function place() {
  const places = [tmpdir(), '/var/tmp'];
  const clean = places.find((path) => existsSync(path) && !isBelowPackages(path));
  if (clean !== undefined) return clean;
  throw new Error(`there is a node_modules above each of ${places.join(', ')}: remove one of them`);
}

function isBelowPackages(path) {
  if (existsSync(join(path, 'node_modules'))) return true;
  return dirname(path) !== path && isBelowPackages(dirname(path));
}

function pack() {
  // Its `prepack` builds: what is packed is what `src` says.
  const said = must('npm', ['pack', '--json', '--loglevel=error', '--pack-destination', home]);
  const [packed] = JSON.parse(said.slice(said.indexOf('[')));
  return { ...packed, archive: join(home, packed.filename) };
}

/** Nothing is missing, nothing is superfluous, nothing points outside. */
function look({ files, size, unpackedSize }) {
  const paths = files.map(({ path }) => path);
  refuse(
    'that do not belong into it',
    paths.filter((path) => !belongs(path)),
  );
  refuse(
    'that it lacks',
    needed.filter((path) => !paths.includes(path)),
  );
  const maps = paths.filter((path) => /\.c?js$/.test(path) && mentionsMap(path));
  refuse('that name a source map', maps);
  if (size > packedBytesMax || unpackedSize > unpackedBytesMax) {
    throw new Error(
      `the package has ${kilobytes(size)} (${kilobytes(unpackedSize)} unpacked): more than ` +
        `${kilobytes(packedBytesMax)} (${kilobytes(unpackedBytesMax)})`,
    );
  }
}

async function weighPage() {
  const { pageFiles } = await import(pathToFileURL(join(root, 'dist', 'page-files.js')).href);
  const texts = Object.values(pageFiles).map(({ text }) => text);
  const size = texts.reduce((sum, text) => sum + gzipSync(text).length, 0);
  // Less than its icon and its style: then the build has lost it.
  if (size < 3_000 || size > pageBytesMax) {
    throw new Error(`the page for people has ${size} bytes: more than ${pageBytesMax}, or none`);
  }
}

function belongs(path) {
  if (needed.includes(path) || others.test(path)) return true;
  // What several entries share, and what is loaded late.
  if (/^dist\/[\w.-]+\.c?js$/.test(path)) return true;
  return path.startsWith('dist/') && hasSource(path.slice('dist/'.length));
}

function mentionsMap(path) {
  return capture('grep', ['-q', '^//# sourceMappingURL=', path]).ok;
}

function refuse(what, paths) {
  if (paths.length > 0) throw new Error(`the package: files ${what}: ${paths.join(', ')}`);
}

/** What publint finds in the archive itself; suggestions are as good as errors here. */
async function lint({ archive }) {
  const { buffer } = new Uint8Array(readFileSync(archive));
  const { messages, pkg } = await publint({ pack: { tarball: buffer }, strict: true });
  const said = messages.map((message) => formatMessage(message, pkg, { color: false }));
  if (said.length > 0) throw new Error(`publint: ${said.join('; ')}`);
}

function install({ archive }) {
  cpSync(join(root, 'packaging', 'consumer'), home, { recursive: true });
  writeFileSync(join(home, 'package.json'), '{ "private": true, "type": "module" }\n');
  const flags = ['--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error'];
  // Yarn 1 refuses what wants a newer Node.
  must('npm', ['install', '--engine-strict', ...flags, archive], { cwd: home });
  const { packages } = JSON.parse(readFileSync(join(home, 'package-lock.json'), 'utf8'));
  const scripted = Object.keys(packages).filter((name) => packages[name].hasInstallScript);
  // pnpm fails until its user has approved them.
  if (scripted.length > 0) throw new Error(`installed with scripts to run: ${scripted.join(', ')}`);
  const present = peers.filter((name) => existsSync(join(home, 'node_modules', name)));
  if (present.length > 0) throw new Error(`installed, although optional: ${present.join(', ')}`);
  // Every TypeScript program for Node has these.
  link('@types/node');
}

/** A package of ours for the consumer, without installing it again. */
function link(name) {
  const linked = join(home, 'node_modules', name);
  mkdirSync(dirname(linked), { recursive: true });
  symlinkSync(join(root, 'node_modules', name), linked, 'junction');
}

function compile(project) {
  const tsc = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
  const { ok, stdout, text } = capture(process.execPath, [tsc, '-p', join(home, project)]);
  if (!ok) throw new Error(`the types, by ${project}: ${stdout || text}`);
}

function run(file) {
  const path = resolve(home, file);
  const said = must(process.execPath, [path], { cwd: dirname(path), timeout: verbTimeoutMs });
  if (said.trim() !== 'whole') throw new Error(`the package is not whole (${file}): ${said}`);
}

/** npm installed the newest releases; a program that has the oldest ones of its own shares these. */
function tryOldest() {
  const { dependencies } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  for (const name of ['rxjs', 'xstate']) {
    const oldest = join(root, 'node_modules', `${name}-oldest`);
    const { version } = JSON.parse(readFileSync(join(oldest, 'package.json'), 'utf8'));
    if (dependencies[name] !== `^${version}`) {
      throw new Error(`${name}-oldest is ${version}, where ${dependencies[name]} is admitted`);
    }
    const installed = join(home, 'node_modules', name);
    rmSync(installed, { recursive: true });
    symlinkSync(oldest, installed, 'junction');
  }
  compile('tsconfig.json');
  compile('tsconfig.bundler.json');
  run('streams-and-machines.mjs');
}

/** As one file, where there are no packages: as ES module and CommonJS, and with the place that others write. */
async function runBundled() {
  const folder = mkdtempSync(join(place(), 'folkmoot-bundled-'));
  const installed = pathToFileURL(join(home, 'node_modules', 'folkmoot', 'dist', 'index.js')).href;
  // esbuild leaves CommonJS without a URL; webpack writes the one that the module had when it was bundled.
  const asEsbuild = { 'import.meta.url': 'undefined', 'import.meta.dirname': 'undefined' };
  const asWebpack = { 'import.meta.url': JSON.stringify(installed) };
  try {
    for (const [format, file, define] of [
      ['esm', 'cluster.mjs', {}],
      ['cjs', 'cluster.cjs', {}],
      ['cjs', 'esbuild.cjs', asEsbuild],
      ['esm', 'webpack.mjs', asWebpack],
    ]) {
      const bundle = await rolldown({
        input: join(home, 'cluster.mjs'),
        platform: 'node',
        transform: { define },
      });
      await bundle.write({ file: join(folder, file), format, codeSplitting: false });
      await bundle.close();
      run(join(folder, file));
    }
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** As the shell finds it; the linked file, not the package, is what it is called by. */
function tryCommand() {
  const command = join(home, 'node_modules', '.bin', 'folkmoot');
  const options = { cwd: home, timeout: verbTimeoutMs };
  for (const args of [['version'], ['--help'], ['agent', '--help']]) must(command, args, options);
  const wrong = capture(command, ['agent', '-no-such-flag'], options);
  if (wrong.ok || !wrong.stderr.includes('-no-such-flag')) {
    throw new Error(`folkmoot agent -no-such-flag: ${wrong.stdout}${wrong.stderr}`);
  }
  run('command.mjs');
}

function kilobytes(bytes) {
  return `${Math.round(bytes / 1_000).toLocaleString('en')} kB`;
}

function must(command, args, options) {
  const result = capture(command, args, options);
  if (!result.ok) throw new Error(`${command} ${args.join(' ')}: ${result.text}\n${result.stdout}`);
  return result.stdout;
}
