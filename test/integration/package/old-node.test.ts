/** On a Node.js before 26.4, each way to start Folkmoot names the version that it needs. */

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from './packaged-agent.ts';

const withoutFeatures =
  'delete Map.prototype.getOrInsert; delete Map.prototype.getOrInsertComputed;';
const command = [join(root, 'dist/agent/main.js'), 'keygen'];

const refusalOf = (version: string) =>
  `Folkmoot needs Node.js 26.4 or later, but this is v${version}. Install a current Node.js.`;

function runAs(versions: Record<string, string>, preload: string, args: readonly string[]) {
  const disguise = `Object.defineProperties(process, {
    version: { value: 'v${versions['node']}' },
    versions: { value: { ...process.versions, ...${JSON.stringify(versions)} } },
  });`;
  const url = `data:text/javascript,${encodeURIComponent(disguise + preload)}`;
  const options = { cwd: root, encoding: 'utf8', timeout: 60_000 } as const;
  return spawnSync(process.execPath, ['--import', url, ...args], options);
}

it.each([
  ['folkmoot', "createNode({ bind: '127.0.0.1:0' })"],
  ['folkmoot/observer', "createObserver({ agents: '127.0.0.1:1' })"],
  ['folkmoot/rpc', "connectRpc({ address: '127.0.0.1:1' })"],
  ['folkmoot/etcd', "connectEtcd({ url: 'http://127.0.0.1:1' })"],
  ['folkmoot/testing', 'startCluster({ nodes: 1 }, () => {})'],
])('%s refuses to start', (subpath, call) => {
  const program = `import * as api from '${subpath}';
    await api.${call}.catch(({ code, message }) => console.log(code, message));
    process.exit();`;
  const args = ['--input-type=module', '-e', program];
  const { stdout } = runAs({ node: '24.11.0' }, withoutFeatures, args);
  expect(stdout).toBe(`ERR_RUNTIME ${refusalOf('24.11.0')}\n`);
});

it.each([
  [{ node: '24.11.0' }, withoutFeatures],
  [{ node: '26.3.1' }, ''],
  [{ node: '22.14.0', deno: '2.2.0' }, withoutFeatures],
])('the command refuses %o in one line', (versions, preload) => {
  const { status, stderr } = runAs(versions, preload, command);
  expect({ status, stderr }).toEqual({ status: 1, stderr: `${refusalOf(versions.node)}\n` });
});

it.each([
  { node: '26.4.0' },
  { node: '26.10.0' },
  { node: '27.0.0' },
  { node: '24.2.0', deno: '2.8.0' },
  { node: '26.12.1', bun: '1.5.0' },
])('the command runs on %o', (versions) => {
  const { status, stderr } = runAs(versions, '', command);
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
});
