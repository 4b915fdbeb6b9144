/** The entry point of packaging/Dockerfile, run as process 1 of a namespace. */
// @module-tag long

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { symlink } from 'node:fs/promises';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { entryPointOf } from '../../support/kubernetes/container.ts';
import { findProgram } from '../../support/machine/programs.ts';
import { folderUntil } from '../../support/machine/temporary-folder.ts';
import { root } from './packaged-agent.ts';

const entryPoint = join(root, 'packaging', ...entryPointOf('folkmoot:'));
const canRun =
  findProgram('tini') !== undefined && spawnSync('unshare', ['-pf', 'true']).status === 0;

it('the image installs the init that its entry point runs', () => {
  expect(readFileSync(entryPoint, 'utf8')).toMatch(/^exec tini .*folkmoot "\$@"$/m);
  const dockerfile = readFileSync(join(root, 'packaging', 'Dockerfile'), 'utf8');
  expect(dockerfile).toMatch(/apt-get install .* tini /);
});

it.skipIf(!canRun)('the init of the image reaps the orphans of scripts', async () => {
  const folder = folderUntil(onTestFinished);
  await symlink(process.execPath, join(folder, 'folkmoot'));
  // Like an agent, this program waits only for its own child. The orphan keeps its process id until it is reaped.
  const program = `const pid = Number(require('child_process').execSync('sleep 0.1 >/dev/null & echo $!'));
    setInterval(() => { try { process.kill(pid, 0); } catch { console.log('reaped'); process.exit(); } }, 20);`;
  const args = ['-pf', '--kill-child', entryPoint, '-e', program];
  const env = { PATH: `${folder}:${process.env['PATH']}` };
  await using init = new Child({ command: 'unshare', args, env });
  await init.ended;
  expect(init.text()).toBe('reaped');
});
