/**
 * `npm test`: sets up, builds and runs the tests without the tag `long`. With `--long`, it runs those with the tag,
 * and with `--all` both. Names of projects as arguments run only those. The last line is the sum,
 * `N passed, N failed`.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { setPriority } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { ensureBuilt, ensurePackages } from './packages.mjs';
import { capture, root, show } from './run.mjs';

const isAll = process.argv.includes('--all');
const isLong = isAll || process.argv.includes('--long');
/** These projects need nothing but npm packages. */
const selfContained = new Set(['unit', 'property', 'sim', 'released-sim']);
/**
 * Tracks run beside each other, and the projects of a track one after the other. Of the projects with deadlines, only
 * one at a time needs much CPU time: `interop` mostly waits for the timers of other programs.
 */
const tracks = [
  // No unit test is long.
  { names: [...(isLong && !isAll ? [] : ['unit']), 'integration'], isShownAtEnd: false },
  { names: ['interop'], isShownAtEnd: true },
  // Beside a heavy test, a process can wait seconds for a core or the disk.
  {
    names: isLong ? ['heavy', 'released'] : [],
    after: ['integration', 'interop'],
    isShownAtEnd: false,
  },
  // `integration` fills both cores. After it, the long simulations take the time in which the others wait.
  {
    names: ['property', 'sim', ...(isLong ? ['released-sim'] : [])],
    after: isLong ? ['integration'] : [],
    isShownAtEnd: !isAll,
  },
];
const projects = tracks.flatMap(({ names }) => names);
/** What has no deadlines must not make those late that have, and takes the time that these leave. */
const low = isLong ? 10 : 5;
const niceness = { sim: low, property: low, 'released-sim': low };
/** The projects of `test/released/vitest.config.ts` that these names stand for. */
const released = { released: 'integration-*', 'released-sim': 'sim-*' };
/** Ends tests that hang. */
const projectTimeoutMs = (isLong ? 45 : 20) * 60_000;
const reports = join(root, '.cache', 'test');

/** What to end when this is interrupted. */
const running = new Set();
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => {
    for (const end of running) end(`Ended by ${signal}.`);
    process.exit(1);
  });
}

const named = process.argv.slice(2).filter((name) => name !== '--long' && name !== '--all');
const wanted = named.length === 0 ? projects : named;
const unknown = wanted.filter((name) => !projects.includes(name));

if (unknown.length > 0) {
  console.error(`No such project: ${unknown.join(', ')}. There are ${projects.join(', ')}.`);
  finish([{ name: 'arguments', passed: 0, failed: 1, skipped: 0, seconds: 0 }]);
} else if (setUp()) {
  finish(await runTracks());
} else {
  finish([{ name: 'set-up', passed: 0, failed: 1, skipped: 0, seconds: 0 }]);
}

function setUp() {
  const needsPeers = wanted.some((name) => !selfContained.has(name));
  const setup = ['scripts/setup.mjs', ...(isLong ? [] : ['--quick'])];
  try {
    ensurePackages();
    if (needsPeers && !show(process.execPath, setup)) return false;
    ensureBuilt();
    return true;
  } catch (error) {
    console.error(error.message);
    return false;
  }
}

async function runTracks() {
  const runs = [];
  for (const { after = [], ...track } of tracks) {
    const earlier = runs.filter((_, at) => tracks[at].names.some((name) => after.includes(name)));
    runs.push(Promise.all(earlier).then(() => runTrack(track)));
  }
  return (await Promise.all(runs)).flat();
}

/** Runs projects one after the other. */
async function runTrack({ names, ...how }) {
  const results = [];
  for (const name of names) {
    if (wanted.includes(name)) results.push(await runProject(name, how));
  }
  return results;
}

async function runProject(name, how) {
  const report = join(reports, `${name}.json`);
  const log = join(reports, `${name}.log`);
  mkdirSync(reports, { recursive: true });
  for (const file of [report, log]) rmSync(file, { force: true });
  const startedAt = Date.now();
  const reporter = join(root, 'scripts', 'sum-reporter.mjs');
  // The titles of the properties are the list of what Folkmoot guarantees.
  const shown = name === 'property' && isAll ? 'tree' : 'default';
  const args = [...selectionOf(name), `--reporter=${shown}`, `--reporter=${reporter}`];
  const ok = await runVitest(args, { ...how, nice: niceness[name], report, log });
  const seconds = Math.round((Date.now() - startedAt) / 1_000);
  return { name, seconds, ...readReport(name, report, ok) };
}

/** Returns the arguments with which Vitest runs the tests of a name in `tracks`. */
function selectionOf(name) {
  if (name in released)
    return ['--config', 'test/released/vitest.config.ts', '--project', released[name]];
  if (name === 'heavy')
    return ['--project=integration', '--project=interop', '--tags-filter=heavy', '--maxWorkers=1'];
  const tags = isAll ? [] : [isLong ? 'long' : '!long'];
  if (wanted.includes('heavy')) tags.push('!heavy');
  return ['--project', name, ...tags.map((tag) => `--tags-filter=${tag}`)];
}

/** Vitest stays in this session, because Linux may apply priorities only within a session. */
async function runVitest(args, { nice, isShownAtEnd, report, log }) {
  const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs');
  const child = spawn(process.execPath, [vitest, 'run', ...args], {
    cwd: root,
    env: {
      ...process.env,
      // Tests bring their own certificates; reading further ones would slow down the start of every process.
      NODE_EXTRA_CA_CERTS: undefined,
      // But npm needs them behind a proxy with a private certificate authority.
      FOLKMOOT_TEST_CA_CERTS: process.env.NODE_EXTRA_CA_CERTS,
      // Hundreds of processes and threads run the same code.
      NODE_COMPILE_CACHE: reports,
      FOLKMOOT_TEST_COMPILED: 'true',
      FOLKMOOT_TEST_ONLY_CHANGED: String(named.length === 0),
      FOLKMOOT_TEST_REPORT: report,
    },
    stdio: ['ignore', isShownAtEnd ? 'pipe' : 'inherit', 'pipe'],
  });
  // Before it starts processes of its own, which inherit it.
  if (nice !== undefined) setPriority(child.pid, nice);
  const output = [];
  child.stdout?.on('data', (chunk) => output.push(chunk));
  createInterface({ input: child.stderr }).on('line', (text) => {
    // A node with the default logger writes past Vitest, for example when a loaded machine has paused it.
    if (text.startsWith('{"level":')) appendFileSync(log, `${text}\n`);
    else if (isShownAtEnd) output.push(`${text}\n`);
    else console.error(text);
  });
  const end = (why) => {
    if (child.exitCode !== null || child.signalCode !== null) return;
    console.error(why);
    killTree(child.pid);
  };
  const timer = setTimeout(end, projectTimeoutMs, 'Ended: the project took too long.');
  running.add(end);
  const [code] = await once(child, 'close');
  clearTimeout(timer);
  running.delete(end);
  for (const chunk of output) process.stdout.write(chunk);
  return code === 0;
}

/** Kills a process and its descendants. A test that never yields could be ended in no other way. */
function killTree(pid) {
  const rows = [
    ...capture('ps', ['-A', '-o', 'pid=', '-o', 'ppid=']).stdout.matchAll(/(\d+) +(\d+)/g),
  ];
  const tree = new Set([pid]);
  for (const one of tree) {
    for (const [, child, parent] of rows) if (Number(parent) === one) tree.add(Number(child));
    try {
      process.kill(one, 'SIGKILL');
    } catch {
      // It has ended already.
    }
  }
}

/** A project without a test and an error beside the tests count as failures. */
function readReport(name, report, ok) {
  if (!existsSync(report)) {
    const failures = [{ name: `project ${name}`, why: 'It ended without a report.' }];
    return { passed: 0, failed: 1, skipped: 0, failures };
  }
  const told = JSON.parse(readFileSync(report, 'utf8'));
  const isEmpty = told.passed + told.failed + told.skipped === 0;
  return { ...told, failed: told.failed === 0 && (!ok || isEmpty) ? 1 : told.failed };
}

function finish(results) {
  const sum = (key) => results.reduce((total, result) => total + result[key], 0);
  const all = (key) => results.flatMap((result) => result[key] ?? []);
  const total = {
    passed: sum('passed'),
    failed: sum('failed'),
    skipped: sum('skipped'),
    failures: all('failures'),
  };
  mkdirSync(reports, { recursive: true });
  writeFileSync(join(reports, 'summary.json'), `${JSON.stringify(total)}\n`);
  console.log();
  for (const name of all('skips')) console.log(`Skipped: ${name}`);
  for (const result of results)
    console.log(`${line(result)}  (${result.name}, ${result.seconds} s)`);
  for (const { name, why } of total.failures) console.log(`Failed: ${name}\n${why}`);
  console.log(line(total));
  process.exitCode = total.failed === 0 ? 0 : 1;
}

function line({ passed, failed, skipped }) {
  return `${passed} passed, ${failed} failed${skipped === 0 ? '' : `, ${skipped} skipped`}`;
}
