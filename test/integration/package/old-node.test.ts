/** On a Node.js that lacks the features of version 26, each way to start Folkmoot names the version that it needs. */

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from './packaged-agent.ts';

const withoutFeatures =
  'data:text/javascript,delete Map.prototype.getOrInsert; delete Map.prototype.getOrInsertComputed';
const refusal = `Folkmoot needs Node.js 26.4 or later, but this is ${process.version}. Install a current Node.js.`;

function runOld(...args: readonly string[]) {
  const options = { cwd: root, encoding: 'utf8', timeout: 60_000 } as const;
  return spawnSync(process.execPath, ['--import', withoutFeatures, ...args], options);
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
  expect(runOld('--input-type=module', '-e', program).stdout).toBe(`ERR_RUNTIME ${refusal}\n`);
});

it('the command says so in one line', () => {
  const { status, stderr } = runOld(join(root, 'dist/agent/main.js'), 'keygen');
  expect({ status, stderr }).toEqual({ status: 1, stderr: `${refusal}\n` });
});
