// @module-tag io

import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';

import { expect, it, onTestFinished, vi } from 'vitest';

import { replaceFile } from '../../../../src/system/files/replace-file.ts';
import { folderUntil } from '../../../support/machine/temporary-folder.ts';

it.each(['pipe', 'link'])(
  'replaceFile refuses a named pipe, also through a link: "%s"',
  async (name) => {
    const folder = folderUntil(onTestFinished);
    const pipe = join(folder, 'pipe');
    execFileSync('mkfifo', [pipe]);
    symlinkSync(pipe, join(folder, 'link'));
    await expect(replaceFile(join(folder, name), '{}')).rejects.toThrow('is not a regular file');
    expect(statSync(pipe).isFIFO()).toBe(true);
    expect(readdirSync(folder)).toEqual(['link', 'pipe']);
  },
);

type Calls = Record<string, (...args: unknown[]) => Promise<unknown>>;

/** Replaces a file while the calls that `fails` chooses by number fail. A write that fails is torn. */
async function replaceOnBadDisk(path: string, fails: (call: number) => boolean) {
  const made: string[] = [];
  const handle = await fs.open(path);
  await handle.close();
  const spoil = (owner: Calls, name: string) => {
    const real = owner[name];
    return vi.spyOn(owner, name).mockImplementation(async function (this: unknown, ...args) {
      if (!fails(made.push(name) - 1)) return real?.apply(this, args);
      if (name === 'writeFile') await real?.call(this, 'n');
      throw new Error('bad disk');
    });
  };
  const spies = [
    ...['rm', 'open', 'chown', 'chmod', 'rename'].map((name) =>
      spoil(fs as unknown as Calls, name),
    ),
    ...['writeFile', 'sync'].map((name) => spoil(Object.getPrototypeOf(handle) as Calls, name)),
  ];
  syncBuiltinESMExports();
  try {
    await replaceFile(path, 'new');
    return { made, said: 'done' };
  } catch (error) {
    return { made, said: (error as Error).message };
  } finally {
    for (const spy of spies) spy.mockRestore();
    syncBuiltinESMExports();
  }
}

it.each([
  { fault: 'one call fails', lasts: false },
  // A process that is killed cannot clean up either.
  { fault: 'nothing works any more', lasts: true },
])('the file is whole and the caller knows which it is, wherever $fault', async ({ lasts }) => {
  const folder = folderUntil(onTestFinished);
  const path = join(folder, 'file');
  writeFileSync(path, 'old');
  const { made } = await replaceOnBadDisk(path, () => false);
  // After a power failure, a file that was renamed before its sync may be empty.
  expect(made.join()).toMatch(/writeFile,sync,.*rename,.*sync/);
  const outcomes: string[] = [];
  for (const at of made.keys()) {
    await replaceFile(path, 'old');
    expect(readdirSync(folder)).toEqual(['file']);
    const { said } = await replaceOnBadDisk(path, (call) => call === at || (lasts && call > at));
    outcomes.push(`${said}: ${readFileSync(path, 'utf8')}`);
  }
  expect(new Set(outcomes)).toEqual(new Set(['bad disk: old', 'done: new']));
});
