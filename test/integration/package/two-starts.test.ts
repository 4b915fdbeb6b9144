/** Two `npm start` in a fresh clone. The scripts and the command are real; npm and the build tools are stand-ins. */

import { chmodSync, cpSync, readFileSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { freePort } from '../../support/machine/ports.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { HostProject, repository } from '../support/host-project.ts';

/** Returns code that waits for a file, and ends its process if the parent is gone. */
const awaitFile = (name: string): string => `
  for (; !fs.existsSync(process.env.CLONE + '/${name}'); process.kill(ppid, 0))
    await new Promise((resolve) => setTimeout(resolve, 20));`;

const command = `import fs from 'node:fs'; import { ppid } from 'node:process';
  console.log('loading');
  ${awaitFile('may-load')}
  await import(${JSON.stringify(join(repository, 'dist/agent/main.js'))});`;

class Clone extends HostProject {
  constructor() {
    const empty = [
      'src/a',
      'ui/a',
      'rolldown.config.mjs',
      'tsconfig.json',
      'tsconfig.build.json',
      'steps',
    ];
    super(
      {
        ...Object.fromEntries(empty.map((name) => [name, ''])),
        'package.json': '{ "type": "module" }',
        'package-lock.json': '{ "packages": {} }',
        'bin/npm': `#!/bin/sh
        echo install >>steps
        cp package-lock.json node_modules/.package-lock.json
        exec '${process.execPath}' scripts/build.mjs --if-tools`,
        'scripts/declarations.mjs': 'export function copyDeclarations() {}',
        'node_modules/typescript/bin/tsc': '',
        'node_modules/rolldown/bin/cli.mjs': `import fs from 'node:fs'; import { ppid } from 'node:process';
        fs.appendFileSync('steps', 'build\\n');
        ${awaitFile('may-build')}
        for (const path of ['build/workers', 'dist/agent']) fs.mkdirSync(path, { recursive: true });
        fs.writeFileSync('dist/index.js', '');
        fs.writeFileSync('dist/agent/main.js', ${JSON.stringify(command)});`,
      },
      [],
    );
    chmodSync(this.path('bin/npm'), 0o755);
    cpSync(join(repository, 'scripts'), this.path('scripts'), { recursive: true, force: false });
  }

  get steps(): string {
    return readFileSync(this.path('steps'), 'utf8');
  }

  allow(...steps: readonly string[]): void {
    for (const step of steps) writeFileSync(this.path(`may-${step}`), '');
  }

  start(...flags: readonly string[]): Child {
    const env = { CLONE: this.folder, PATH: this.path('bin') + delimiter + process.env['PATH'] };
    return new Child({
      command: process.execPath,
      args: [this.path('scripts/start.mjs'), ...flags],
      env,
    });
  }
}

it('a second npm start says that it waits, and joins the first when that one is up', async () => {
  using clone = new Clone();
  const address = `127.0.0.1:${await freePort('127.0.0.1')}`;
  await using first = clone.start('--name', 'a', '--bind', address);
  await waitFor(() => clone.steps.includes('build'));
  await using second = clone.start('--name', 'b', '--join', address);
  await waitFor(() => second.text().includes('Waiting for process'));
  clone.allow('build');
  await waitFor(() => first.text().includes('loading'));
  const renewedAt = (): number => statSync(clone.path(`.cache/lock/${first.process.pid}`)).mtimeMs;
  const before = renewedAt();
  await waitFor(() => renewedAt() > before);
  expect(second.lines).toHaveLength(1);
  clone.allow('load');
  await waitFor(() => / join +b /.test(first.text()));
  expect(clone.steps).toBe('install\nbuild\n');
});

it('npm start waits neither for a killed start, nor for a process that has got the id of an old one', async () => {
  using clone = new Clone();
  cpSync(clone.path('package-lock.json'), clone.path('node_modules/.package-lock.json'));
  await using killed = clone.start();
  await waitFor(() => clone.steps.includes('build'));
  await killed.kill();
  const old = clone.path(`.cache/lock/${process.pid}`);
  writeFileSync(old, '');
  utimesSync(old, 0, 0);
  await using next = clone.start('--name', 'a');
  await waitFor(() => clone.steps === 'build\nbuild\n');
  clone.allow('build', 'load');
  await waitFor(() => / member +a /.test(next.text()));
  expect(next.text()).not.toContain('Waiting');
});
