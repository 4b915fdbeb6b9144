import { execFileSync } from 'node:child_process';
import fs, {
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished, vi } from 'vitest';

import { replaceFile } from '../../../src/system/replace-file.ts';

it.each(['pipe', 'link'])('what is no file is not replaced, by the name "%s"', (name) => {
  const folder = mkdtempSync(join(tmpdir(), 'folkmoot-replace-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const pipe = join(folder, 'pipe');
  execFileSync('mkfifo', [pipe]);
  symlinkSync(pipe, join(folder, 'link'));
  expect(() => replaceFile(join(folder, name), '{}')).toThrow('is not a regular file');
  expect(statSync(pipe).isFIFO()).toBe(true);
  expect(readdirSync(folder)).toEqual(['link', 'pipe']);
});

const calls = [
  'rmSync',
  'openSync',
  'writeFileSync',
  'fsyncSync',
  'chownSync',
  'chmodSync',
  'renameSync',
] as const;

/** Replaces a file while the calls that `fails` chooses by number fail. A write that fails is torn. */
function replaceOnBadDisk(path: string, fails: (call: number) => boolean) {
  const made: string[] = [];
  const spies = calls.map((name) => {
    const real = fs[name] as (...args: unknown[]) => never;
    return vi.spyOn(fs, name).mockImplementation((...args: unknown[]) => {
      if (!fails(made.push(name) - 1)) return real(...args);
      if (name === 'writeFileSync') real(args[0], 'n');
      throw new Error('bad disk');
    });
  });
  syncBuiltinESMExports();
  try {
    replaceFile(path, 'new');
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
])('the file is whole and the caller knows which it is, wherever $fault', ({ lasts }) => {
  const folder = mkdtempSync(join(tmpdir(), 'folkmoot-replace-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'file');
  writeFileSync(path, 'old');
  const { made } = replaceOnBadDisk(path, () => false);
  // After a power failure, a file that was renamed before its sync may be empty.
  expect(made.join()).toMatch(/writeFileSync,fsyncSync,.*renameSync,.*fsyncSync/);
  const outcomes = made.map((_, at) => {
    replaceFile(path, 'old');
    expect(readdirSync(folder)).toEqual(['file']);
    const { said } = replaceOnBadDisk(path, (call) => call === at || (lasts && call > at));
    return `${said}: ${readFileSync(path, 'utf8')}`;
  });
  expect(new Set(outcomes)).toEqual(new Set(['bad disk: old', 'done: new']));
});
