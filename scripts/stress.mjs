/**
 * `npm run stress`: the runs that take too long for `npm test`. Each is a file in `stress/` whose default
 * export says what it is `about`, which `options` it takes (name → default) and how to `run` it; `run`
 * returns the lines of its report, how much it `ran`, and whether all is `ok`. Ends with exit code 1 if not, or if
 * nothing ran. See `stress/support/scenario.ts`.
 */

import { readdirSync } from 'node:fs';
import { join, parse } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { ensureBuilt } from './packages.mjs';
import { capture, root, show } from './run.mjs';

const folder = join(root, 'stress');
const [name, ...args] = process.argv.slice(2);
const files = new Map(
  readdirSync(folder, { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => [parse(entry.name).name, join(folder, entry.name)]),
);

if (files.has(name) && isApartPossible()) runApart();
else if (files.has(name)) await run(files.get(name));
else await list();

/** Whether it can have a network of its own, and has none yet. */
function isApartPossible() {
  return process.env.FOLKMOOT_STRESS !== 'apart' && capture('unshare', ['--net', 'true']).ok;
}

/** In a network of its own: else somebody else's node could get the port of one that was killed, and its cluster. */
function runApart() {
  const command = 'ip link set lo up && exec "$0" "$@"';
  const script = ['scripts/stress.mjs', ...process.argv.slice(2)];
  const self = [process.execPath, ...process.execArgv, ...script];
  const env = { ...process.env, FOLKMOOT_STRESS: 'apart' };
  if (!show('unshare', ['--net', 'sh', '-c', command, ...self], { env })) process.exitCode = 1;
}

async function list() {
  console.log('npm run stress -- <scenario> [--option=value …]');
  for (const [scenario, file] of files) {
    const { about, options } = (await import(pathToFileURL(file).href)).default;
    const flags = Object.entries(options).map(([key, value]) => `--${key}=${value}`);
    console.log(`  ${scenario.padEnd(14)} ${about} ${flags.join(' ')}`);
  }
  process.exitCode = name === undefined ? 0 : 1;
}

async function run(file) {
  ensureBuilt();
  const { options, run: start } = (await import(pathToFileURL(file).href)).default;
  const { values } = parseArgs({
    args,
    options: Object.fromEntries(Object.keys(options).map((key) => [key, { type: 'string' }])),
  });
  const given = Object.entries(options).map(([key, value]) => {
    const text = values[key];
    return [key, typeof value === 'number' && text !== undefined ? Number(text) : (text ?? value)];
  });
  const { ok, ran, lines } = await start(Object.fromEntries(given));
  for (const line of lines) console.log(line);
  // An option that is no number gives NaN, and a scenario in JavaScript can forget the count.
  const hasRun = ran > 0;
  if (!hasRun) console.log('Nothing was run. Check the options, and what the scenario needs.');
  console.log(ok && hasRun ? 'ok' : 'NOT OK');
  process.exitCode = ok && hasRun ? 0 : 1;
}
