/** What a released version offered is still there: exports, declarations, commands, flags, keys and lenient calls. */

import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { createNode } from 'folkmoot';
import { describe, expect, it } from 'vitest';
import { peerRecords } from '../support/peer-records.ts';

const present = fileURLToPath(new URL('../..', import.meta.url));
const run = promisify(execFile);
const load = (root: string, path: string) => import(pathToFileURL(join(root, path)).href);

function entriesOf(root: string): Record<string, { types: string; default: string }> {
  const { './package.json': _, ...entries } = JSON.parse(
    readFileSync(join(root, 'package.json'), 'utf8'),
  ).exports;
  return entries;
}

/** The names in the `export { … }` and `export type { … }` lists of a declaration file. */
function declaredIn(file: string): readonly string[] {
  const lists = [...readFileSync(file, 'utf8').matchAll(/^export (?:type )?\{([^}]*)\}/gm)];
  return lists.flatMap(([, names = '']) =>
    [...names.matchAll(/(\w+)\s*(?:,|$)/g)].map(([, name = '']) => name),
  );
}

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

const without = (all: readonly string[], kept: readonly string[]) =>
  all.filter((one) => !kept.includes(one));

for (const id of ['released', 'released-917c1fb']) {
  const record = peerRecords.find((candidate) => candidate.id === id);
  const old = resolve(record?.binary ?? '', '../../..');

  describe.skipIf(record?.status !== 'ready')(
    `of the release ${record?.version}`,
    { concurrent: true },
    () => {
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

      it('every declared type is there, with all its properties', async () => {
        const lines = Object.entries(entriesOf(old)).flatMap(([subpath, { types }], index) => [
          `import type * as old${index} from ${JSON.stringify(join(old, types).replace(/\.d\.ts$/, '.js'))};`,
          `import type * as now${index} from ${JSON.stringify(join(present, entriesOf(present)[subpath]?.default ?? ''))};`,
          ...declaredIn(join(old, types))
            .filter((name) => /^[A-Z]/.test(name))
            .map(
              (name) =>
                `type ${name}${index} = None<Exclude<keyof old${index}.${name} & string, keyof now${index}.${name}>>;`,
            ),
        ]);
        const folder = join(present, '.cache', 'test', id);
        mkdirSync(folder, { recursive: true });
        writeFileSync(
          join(folder, 'kept.mts'),
          ['type None<T extends never> = T;', ...lines].join('\n'),
        );
        const compilerOptions = {
          noEmit: true,
          skipLibCheck: true,
          strict: true,
          module: 'nodenext',
          types: ['node'],
        };
        writeFileSync(
          join(folder, 'tsconfig.json'),
          JSON.stringify({ compilerOptions, files: ['kept.mts'] }),
        );
        const tsc = join(present, 'node_modules/typescript/bin/tsc');
        const { stdout } = await run(process.execPath, [tsc, '-p', folder]).catch(
          (error: { stdout: string }) => error,
        );
        // A generic type cannot be named without arguments; this error also shows that it exists.
        const errors = stdout.split('\n').filter((line) => /error TS(?!2314|2707)/.test(line));
        const named = errors.map(
          (line) => `${lines[Number(/\((\d+),/.exec(line)?.[1]) - 2]} ${line}`,
        );
        expect(lines.length).toBeGreaterThan(150);
        expect(named).toEqual([]);
      });

      it('every command is there, with all its flags', async () => {
        const listed = (await help(old)).split('Commands:')[1] ?? '';
        const commands = [...listed.matchAll(/^ {2}([a-z-]+) /gm)].map(([, name = '']) => name);
        expect(commands.length).toBeGreaterThan(20);
        for (const command of commands) {
          const [before, now] = await Promise.all([
            flagsOf(old, command),
            flagsOf(present, command),
          ]);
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
    },
  );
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

  it('may get what a signal handler is given', async () => {
    await using node = await start();
    await expect(node.leave('SIGINT' as never)).resolves.toEqual({ complete: true });
  });

  it('may get an object that has further properties', async () => {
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
