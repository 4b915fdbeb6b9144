/** The manual's two ways to install, and the README's first program, as written, with a copy of the repository. */
// @module-tag long
// @module-tag cpu

import { execFile } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { expect, it, onTestFinished } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { blockWith } from '../../support/results/page-lines.ts';
import { freePort } from '../../support/machine/ports.ts';
import { folderUntil, makeFolder, removeFolder } from '../../support/machine/temporary-folder.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { root } from './packaged-agent.ts';

const run = promisify(execFile);
const timeoutMs = 600_000;

const [pack, installArchive] = blockWith('operations/PACKAGING.md', 'npm pack').split('\n');

/** Shell commands that begin in the clone, and install it into the project beside it. */
const ways = {
  'a git URL': [
    'git init -q && git add -A',
    'git -c user.name=test -c user.email=test@example.com -c commit.gpgsign=false commit -qm test',
    'clone=$PWD && cd ../hello',
    firstBlock('sh').replace('/path/to/folkmoot', '"$clone"'),
  ],
  'an archive': [pack, 'mv folkmoot-*.tgz ../hello && cd ../hello', installArchive],
};

it.for(Object.entries(ways))(
  "an install from %s gives a package that runs the README's first program",
  { tags: 'night', timeout: timeoutMs },
  async ([, commands]) => {
    const project = emptyProject();
    const clone = join(project, '../clone');
    const { stdout: files } = await run('git', ['ls-files', '-z'], { cwd: root });
    for (const path of files
      .split('\0')
      .filter((one) => one !== '' && existsSync(join(root, one)))) {
      cpSync(join(root, path), join(clone, path));
    }
    await shell(commands, clone);
    await expectInstalledIn(project);
  },
);

it("an archive of the present build gives a package that runs the README's first program", async () => {
  const project = emptyProject();
  await shell([`${pack?.split('#')[0]} --ignore-scripts "${root}"`, installArchive], project);
  await expectInstalledIn(project);
});

it("the README's install lines, and a later npm ci, work where npm refuses git URLs by default", async () => {
  const folder = folderUntil(onTestFinished);
  // A tiny repository stands in for the package, which takes minutes to build.
  const manifests = { clone: '{ "name": "folkmoot", "version": "0.0.0" }', hello: '{}' };
  for (const [name, manifest] of Object.entries(manifests)) {
    mkdirSync(join(folder, name));
    writeFileSync(join(folder, name, 'package.json'), manifest);
  }
  // The lines must not spoil a last line that has no line break.
  writeFileSync(join(folder, 'hello/.npmrc'), 'offline=true');
  // This gives npm 11 the default of npm 12.
  writeFileSync(join(folder, 'defaults'), 'allow-git=none');
  const commands = [
    'export npm_config_globalconfig="$PWD/../defaults"',
    ...ways['a git URL'],
    'npm ci',
  ];
  await shell(commands, join(folder, 'clone'));
  expect(existsSync(join(folder, 'hello/node_modules/folkmoot/package.json'))).toBe(true);
});

function emptyProject(): string {
  const folder = makeFolder();
  // A disk that discards each freed block at once needs minutes to delete 30,000 files.
  onTestFinished(() => removeFolder(folder), timeoutMs);
  const project = join(folder, 'hello');
  mkdirSync(project);
  writeFileSync(join(project, 'package.json'), '{}');
  return project;
}

async function expectInstalledIn(project: string): Promise<void> {
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  const { stdout } = await run(join(project, 'node_modules/.bin/folkmoot'), ['version']);
  expect(stdout).toContain(version);

  const program = join(project, 'hello.mjs');
  writeFileSync(program, firstBlock('js'));
  const [first, second] = [`${await freePort('127.0.0.1')}`, `${await freePort('127.0.0.1')}`];
  await using one = new Child({ command: process.execPath, args: [program, first] });
  await waitFor(() => one.lines.includes(`here are server-${first}`));
  await using two = new Child({ command: process.execPath, args: [program, second, first] });
  await waitFor(() => two.lines.includes(`here are server-${second} and server-${first}`));
  two.signal('SIGINT');
  await waitFor(() => one.lines.includes(`member-leave server-${second}`));
}

async function shell(commands: readonly (string | undefined)[], cwd: string): Promise<void> {
  // The variables of the npm that runs the tests would point at this repository.
  const own = Object.entries(process.env).filter(
    ([name]) => !/^npm_(?:package|lifecycle|config_local)/.test(name),
  );
  await run('sh', ['-ec', commands.join('\n')], {
    cwd,
    env: { NODE_EXTRA_CA_CERTS: process.env['FOLKMOOT_TEST_CA_CERTS'], ...Object.fromEntries(own) },
    maxBuffer: Infinity,
  });
}

/** The first block from the section "Install" on. */
function firstBlock(language: string): string {
  const readme = readFileSync(join(root, 'README.md'), 'utf8');
  return (
    new RegExp(`^\`\`\`${language}\\n(.*?)^\`\`\`$`, 'ms').exec(
      readme.slice(readme.indexOf('## Install')),
    )?.[1] ?? ''
  );
}
