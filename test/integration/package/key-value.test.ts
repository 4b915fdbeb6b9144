/** The key-value service of docs/reference/PARTITIONS.md, pasted into a file and run as the page says. */
// @module-tag long

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, it, onTestFinished } from 'vitest';

import { freePort } from '../../support/machine/ports.ts';
import { folderUntil } from '../../support/machine/temporary-folder.ts';
import { Child } from '../../support/processes/child.ts';
import { blockWith } from '../../support/results/page-lines.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { compiled } from './compiled.ts';
import { root } from './packaged-agent.ts';

const code = blockWith('reference/PARTITIONS.md', 'node:sqlite');
const patience = { deadlineMs: 90_000 };

it('compiles with strict types, and has no cast', async () => {
  expect((await compiled(code)).errors).toBe('');
  expect(code).not.toMatch(/ as |: any\b/);
});

it('keeps overwrites and deletes through a lost disk and a crash of all servers, and reports a damaged copy', async () => {
  // Inside the repository, a program finds the package by its name.
  mkdirSync(join(root, '.cache'), { recursive: true });
  const folder = folderUntil(onTestFinished, join(root, '.cache'));
  const program = join(folder, 'kv.mts');
  writeFileSync(program, code);
  const serverOf = async (name: string) => ({
    NAME: name,
    BIND: `127.0.0.1:${await freePort('127.0.0.1')}`,
    PORT: String(await freePort('0.0.0.0')),
    DATA: join(folder, name),
  });
  const [a, b, c, d] = [
    await serverOf('a'),
    await serverOf('b'),
    await serverOf('c'),
    await serverOf('d'),
  ];
  const SEEDS = [a, b, c].map(({ BIND }) => BIND).join(';');
  const start = (env: typeof a) => {
    const child = new Child({ command: process.execPath, args: [program], env: { ...env, SEEDS } });
    onTestFinished(() => child.kill());
    return child;
  };
  const call = async ({ PORT }: typeof a, key: string, init?: RequestInit) => {
    const response = await fetch(`http://127.0.0.1:${PORT}/${key}`, init);
    const text = await response.text();
    expect(response.status, text).toBe(200);
    return JSON.parse(text) as unknown;
  };
  const keys = ['colour', 'shape', 'size'];
  const readAll = (server: typeof a) => Promise.all(keys.map((key) => call(server, key)));

  const first = [a, b, c].map(start);
  for (const server of [a, b, c]) await waitFor(() => readAll(server), patience);
  for (const key of keys) await call(a, key, { method: 'PUT', body: 'old' });
  if (process.platform === 'linux') {
    const intruder = start({ ...d, DATA: a.DATA });
    await waitFor(() => intruder.text().includes('Another process or service uses it'), patience);
  }
  await first[2]!.kill();
  await call(b, 'colour', { method: 'PUT', body: 'blue' });
  await call(b, 'shape', { method: 'DELETE' });
  expect(await readAll(a)).toEqual(['blue', null, 'old']);

  // The disk of `a` never returns, and that of `c` has missed two writes.
  await Promise.all(first.map((child) => child.kill()));
  start(b);
  const damaged = start(c);
  expect(await waitFor(() => readAll(c), patience)).toEqual(['blue', null, 'old']);

  // The index of the keys now begins on a page that does not exist.
  using db = new DatabaseSync(join(c.DATA, 'kv.db'), { defensive: false, timeout: 10_000 });
  db.exec(`PRAGMA writable_schema = ON;
    UPDATE sqlite_schema SET rootpage = 999 WHERE type = 'index' AND tbl_name = 'kv';
    PRAGMA schema_version = 99`);
  void call(c, 'colour').catch(() => {});
  await waitFor(() => damaged.text().includes('the copy of a partition is bad'), patience);
});
