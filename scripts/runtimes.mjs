/**
 * `npm run runtimes [name …]`: tries the built package on Node.js, on Deno, on Bun, and on Node.js
 * for Windows under Wine. Prints a table, which docs/operations/PACKAGING.md sums up. Ends with exit code 1 after an
 * unexpected failure. The name `next` stands for the manual's recipe for Next.js.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { installFromCondaForge } from './conda-forge.mjs';
import { ensureBuilt } from './packages.mjs';
import { capture, find, root } from './run.mjs';
import { tryNext } from './runtimes/next.mjs';
import { Project } from './runtimes/project.mjs';
import { trials } from './runtimes/trials.mjs';

const runtimes = [
  { id: 'node-26', spec: 'nodejs=26', program: 'bin/node' },
  { id: 'deno', spec: 'deno', program: 'bin/deno', flags: ['run', '--allow-all'] },
  // conda-forge has only an older Bun. This package of npm is from Bun's makers.
  { id: 'bun', npmSpec: 'bun@1.5', program: 'node_modules/.bin/bun' },
  { id: 'node-windows', spec: 'nodejs=26', program: 'node.exe', platform: 'win-64' },
];

/** The trials that fail for a reason which docs/operations/PACKAGING.md gives. */
const knownFailures = {
  deno: ['`fetch`', 'simulator'],
  bun: ['`fetch`'],
};

const wanted = process.argv.slice(2);
const names = [...runtimes.map(({ id }) => id), 'next'];
const unknown = wanted.filter((name) => !names.includes(name));
if (unknown.length > 0) {
  console.error(`No such runtime: ${unknown.join(', ')}. Give some of ${names.join(', ')}.`);
  process.exit(2);
}

ensureBuilt();
const columns = [];
for (const runtime of runtimes) {
  if (wanted.length === 0 || wanted.includes(runtime.id)) columns.push(await tryOn(runtime));
}
if (columns.length > 0) printTable();
if (wanted.length === 0 || wanted.includes('next')) await tryNext();

function printTable() {
  const line = (cells) => console.log(`| ${cells.join(' | ')} |`);
  line(['trial', ...columns.map(({ title }) => title)]);
  line(['---', ...columns.map(() => '---')]);
  for (const name of Object.keys(trials))
    line([name, ...columns.map(({ cells }) => cells[name] ?? 'not tried')]);
}

async function tryOn(runtime) {
  const { id } = runtime;
  const cells = {};
  const { command, reason } = install(runtime);
  if (command === undefined) {
    console.error(`${id} is not tried: ${reason}`);
    process.exitCode = 1;
    return { title: id, cells };
  }
  const version = await Project.use(command, (project) => project.version());
  for (const [name, trial] of Object.entries(trials)) {
    try {
      await Project.use(command, trial);
      cells[name] = 'works';
      console.error(`${id}, ${name}: works`);
    } catch (error) {
      cells[name] = 'fails';
      console.error(`${id}, ${name}: ${error.message}\n`);
      if (!knownFailures[id]?.includes(name)) process.exitCode = 1;
    }
  }
  return { title: `${id.replace(/-\d+$/, '')} ${version}`, cells };
}

/** Returns the command line that runs a script, or the reason why there is none. */
function install({ id, spec, npmSpec, program, flags = [], platform }) {
  const wine = platform === undefined ? [] : [find('wine')];
  if (wine.includes(undefined)) return { reason: 'Wine 10 or later is not installed' };
  const folder = join(root, '.cache', 'runtimes', id);
  if (!existsSync(join(folder, program))) {
    // Node.js for Windows is linked statically. The others need the libraries that their packages name.
    const options = platform === undefined ? [] : ['--no-deps', `--platform=${platform}`];
    const reason =
      npmSpec === undefined
        ? installFromCondaForge(spec, folder, options)
        : installFromNpm(npmSpec, folder);
    if (reason !== undefined) return { reason };
  }
  if (wine.length > 0) {
    process.env.WINEPREFIX = join(folder, 'wine');
    process.env.WINEDEBUG = '-all';
    // Node.js refuses to start on the Windows 7 that older releases of Wine claim to be.
    capture(wine[0], ['winecfg', '-v', 'win10'], { stdio: 'ignore' });
  }
  return { command: [...wine, join(folder, program), ...flags] };
}

/** Returns the reason of a failure, or `undefined`. */
function installFromNpm(spec, folder) {
  const { ok, text } = capture('npm', ['install', '--no-audit', '--prefix', folder, spec]);
  return ok ? undefined : text;
}
