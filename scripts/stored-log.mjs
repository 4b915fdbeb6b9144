/**
 * `node scripts/stored-log.mjs [root]` runs four servers of a build's partitioned log, writes records, and kills the
 * servers. It copies their folders and that build's answers into `test/fixtures/stored-log/<its version>.json`. Run it
 * for a release that changes the example's files. Never rewrite an existing fixture.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposableSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { root } from './run.mjs';

const { waitFor } = await import('../test/support/results/wait-for.ts');

const build = resolve(process.argv[2] ?? root);
const { version } = JSON.parse(readFileSync(join(build, 'package.json'), 'utf8'));
using data = mkdtempDisposableSync(join(tmpdir(), 'folkmoot-log-'));
const names = ['a', 'b', 'c', 'd'];
const keys = ['café 🙂', 'a\t"b"\n', ...Array.from({ length: 10 }, (_, at) => `user-${at}`)];
// The order of the ids is not that of the writes, and the client sends one record twice.
const records = [
  ['z', 'first'],
  ['m', 'a\ttab, a "quote",\r\na \\ and 🙂'],
  ['z', 'first'],
  ['a', ''],
];

const servers = names.map((NAME, at) => {
  const addresses = { BIND: `127.0.0.1:${7701 + at}`, PORT: 8701 + at, SEEDS: '127.0.0.1:7701' };
  const env = { ...addresses, NAME, DATA: join(data.path, NAME) };
  const program = join(build, 'examples/partitioned-log.mjs');
  return spawn(process.execPath, [program], { env, stdio: 'ignore' });
});
const answers = {};
try {
  await inPlace();
  for (const [at, key] of keys.entries()) {
    const path = `/records?${new URLSearchParams({ key })}`;
    for (const [id, body] of records)
      await ask(at, path, { method: 'POST', body, headers: { 'idempotency-key': id } });
    answers[key] = await ask(at + 1, path);
  }
  await inPlace();
} finally {
  // A graceful stop would move the files.
  await Promise.all(servers.map((server) => server.kill('SIGKILL') && once(server, 'exit')));
}
const folders = Object.fromEntries(names.map((name) => [name, filesIn(join(data.path, name))]));
const fixture = join(root, 'test/fixtures/stored-log', `${version}.json`);
writeFileSync(fixture, `${JSON.stringify({ answers, folders }, undefined, 1)}\n`, { flag: 'wx' });

async function ask(at, path, init) {
  const response = await fetch(`http://127.0.0.1:${8701 + (at % names.length)}${path}`, init);
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return response.json();
}

function inPlace() {
  const isInPlace = async () => {
    const { servers: listed, counts } = await ask(0, '/partitions');
    const holding = listed.filter(({ holds }) => holds > 0);
    return holding.length === names.length && Object.values(counts).every((count) => count === 0);
  };
  return waitFor(isInPlace, { deadlineMs: 120_000 });
}

function filesIn(folder) {
  const textOf = (name) => readFileSync(join(folder, name), 'utf8');
  // `reserve` holds only random bytes, and a server makes it anew.
  const files = readdirSync(folder).filter((name) => name !== 'reserve');
  return Object.fromEntries(files.map((name) => [name, textOf(name)]));
}
