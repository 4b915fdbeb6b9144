/**
 * Checks, without Docker, that the files which packaging/Dockerfile copies exist and build, and that its command runs.
 */
// @module-tag long

import { execFile, execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { cp, realpath, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { describe, expect, it } from 'vitest';

import { makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { root, startPackaged } from './packaged-agent.ts';

const instructions = readFileSync(join(root, 'packaging', 'Dockerfile'), 'utf8')
  .replaceAll(/\\\n\s*/g, '')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'))
  .map((line) => ({ name: line.split(' ', 1)[0] ?? '', rest: line.slice(line.indexOf(' ') + 1) }));

const of = (name: string): readonly string[] =>
  instructions.filter((each) => each.name === name).map(({ rest }) => rest);
const list = (text: string | undefined): readonly string[] => {
  return JSON.parse(text?.slice(text.indexOf('[')) ?? '[]') as string[];
};

describe('the Dockerfile', () => {
  it('copies only files of the repository, and the output of its first stage', () => {
    const tracked = execFileSync('git', ['ls-files'], { cwd: root, encoding: 'utf8' }).split('\n');
    const made = new Set(['/build/node_modules', '/build/dist']);
    for (const copy of of('COPY')) {
      const words = copy.split(' ').filter((word) => !word.startsWith('--'));
      const missing = words
        .slice(0, -1)
        .filter((source) =>
          copy.startsWith('--from=build')
            ? !made.has(source)
            : !tracked.some((path) => path === source || path.startsWith(`${source}/`)),
        );
      expect(missing, copy).toEqual([]);
    }
  });

  it('copies nothing that is kept out of the build', () => {
    const ignore = readFileSync(join(root, 'packaging', 'Dockerfile.dockerignore'), 'utf8');
    const kept = ignore.split('\n').filter((line) => line.startsWith('!'));
    const copied = of('COPY').filter((copy) => !copy.startsWith('--from=build'));
    for (const source of copied.flatMap((copy) => copy.split(' ').slice(0, -1))) {
      expect(kept).toContain(`!${source}`);
    }
  });

  it('runs as an unprivileged numeric user, and lets any other user write its state', () => {
    expect(of('USER')).toEqual(['1000:1000']);
    const [volume] = of('VOLUME');
    expect(of('RUN').at(-1)).toContain(`install -d -m 1777 ${volume}`);
    expect(list(of('CMD')[0])).toContain(`-data-dir=${volume}`);
  });

  it('starts an agent that becomes ready, and leaves when it is stopped', () =>
    expectAgentRuns(join(root, 'dist', 'agent', 'main.js')));

  it(
    'builds such an agent from the copied files',
    { tags: 'night', timeout: 180_000 },
    async () => {
      await using image = await builtStage();
      await expectAgentRuns(image.script);
    },
  );
});

async function expectAgentRuns(script: string): Promise<void> {
  const command = [...list(of('ENTRYPOINT')[0]), ...list(of('CMD')[0])];
  await using agent = await startPackaged(command, script);
  const [folkmoot, ...check] = list(of('HEALTHCHECK')[0]);
  expect(folkmoot).toBe('folkmoot');
  expect((await agent.subcommand(...check, '-wait=60s')).text()).toBe('Ready.');
  expect(of('STOPSIGNAL')).toEqual(['SIGINT']);
  agent.child.signal('SIGINT');
  await agent.child.ended;
  expect(agent.child.process.exitCode).toBe(0);
  expect((await agent.subcommand(...check)).process.exitCode).toBe(1);
}

/** Carries out the first stage in an empty folder, with the packages that are installed here. */
async function builtStage() {
  const folder = makeFolder();
  const remove = () => removeFolder(folder);
  const last = instructions.findLastIndex(({ name }) => name === 'FROM');
  try {
    for (const { name, rest } of instructions.slice(0, last)) {
      if (name !== 'COPY') continue;
      const sources = rest.split(' ');
      const target = sources.pop() ?? '';
      for (const source of sources) {
        const to = join(folder, target, target.endsWith('/') ? source : '');
        await cp(join(root, source), to, { recursive: true });
      }
    }
    await symlink(await realpath(join(root, 'node_modules')), join(folder, 'node_modules'));
    expect(of('RUN')[1]).toMatch(/^npm run build /);
    await promisify(execFile)('npm', ['run', 'build'], { cwd: folder });
  } catch (error) {
    await remove();
    throw error;
  }
  return { script: join(folder, 'dist', 'agent', 'main.js'), [Symbol.asyncDispose]: remove };
}
