/** What a released version offered is still there: exports, commands, flags, keys and lenient calls. */
// @module-tag long

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { createNode } from 'folkmoot';
import { describe, expect, it } from 'vitest';
import { releases } from '../support/machine/peer-records.ts';
import { entriesOf, present, releaseOf } from '../support/machine/releases.ts';

const run = promisify(execFile);
const load = (root: string, path: string) => import(pathToFileURL(join(root, path)).href);

async function help(root: string, ...command: string[]): Promise<string> {
  return (await run(process.execPath, [join(root, 'dist/agent/main.js'), ...command, '--help']))
    .stdout;
}

async function flagsOf(root: string, command: string): Promise<readonly string[]> {
  const lines = (await help(root, command)).match(/^ {2}-\S+(?:, -\S+)*/gm) ?? [];
  return lines
    .flatMap((line) => line.trim().split(', '))
    .map((flag) => `${command} ${flag.replaceAll(/^-+|=.*/g, '')}`);
}

/** The current flags of each command, which are read once for all releases. */
const currentFlags: Record<string, Promise<readonly string[]>> = {};

const without = (all: readonly string[], kept: readonly string[]) =>
  all.filter((one) => !kept.includes(one));

for (const id of releases) {
  const { root: old, version, isReady } = releaseOf(id);

  describe.skipIf(!isReady)(`of the release ${version}`, { concurrent: true }, () => {
    it('every export is there, and of the same kind', async () => {
      const kinds = async (root: string, subpath: string) =>
        Object.entries(await load(root, entriesOf(root)[subpath]?.default ?? '')).map(
          ([name, value]) => `${subpath} ${name} ${typeof value}`,
        );
      for (const subpath of Object.keys(entriesOf(old))) {
        const before = await kinds(old, subpath);
        expect(before).not.toEqual([]);
        expect(without(before, await kinds(present, subpath))).toEqual([]);
      }
    });

    it('every command is there, with all its flags', async () => {
      const listed = await help(old);
      const commands = [...listed.matchAll(/^ {2}([a-z-]+) /gm)].map(([, name = '']) => name);
      expect(commands.length).toBeGreaterThan(20);
      for (const command of commands) {
        const current = (currentFlags[command] ??= flagsOf(present, command));
        const [before, now] = await Promise.all([flagsOf(old, command), current]);
        expect(before).not.toEqual([]);
        expect(without(before, now)).toEqual([]);
      }
    });

    it('every key of the configuration is there, with its kind and flag', async () => {
      const keys = async (root: string) => {
        const { configKeys } = await load(root, 'build/agent/config/config-keys.js');
        return Object.values<Record<string, string>>(configKeys);
      };
      expect(await keys(present)).toEqual(
        expect.arrayContaining(
          (await keys(old)).map(({ name, kind, flag }) =>
            expect.objectContaining({ name, kind, ...(flag && { flag }) }),
          ),
        ),
      );
    });
  });
}

describe('calls that the first release took', () => {
  const start = () =>
    createNode({
      name: 'a',
      bind: '127.0.0.1:0',
      runtime: 'inline',
      recorder: true,
      logger: false,
    });

  it('still accept the name of a signal as their argument', async () => {
    await using node = await start();
    await expect(node.leave('SIGINT' as never)).resolves.toEqual({ complete: true });
  });

  it('still accept an object with further properties', async () => {
    await using node = await start();
    const context = { requestId: 7, signal: new AbortController().signal } as never;
    await node.join([`127.0.0.1:${node.address.port}`], context);
    await node.setTags({ a: 'b' }, context);
    await node.forceLeave('b', context);
    await node.nearest(undefined, context);
    await node.recording(context);
    await node.leave(context);
    expect(node.state).toBe('left');
  });

  it('are still refused for a mistyped option', async () => {
    await using node = await start();
    await expect(node.forceLeave('b', { prun: true } as never)).rejects.toThrow(
      "Did you mean 'prune'?",
    );
  });
});
