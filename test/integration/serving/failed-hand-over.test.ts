/** A process whose hand-over has failed does not end with the exit code 0. */
// @module-tag long

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';

import { expect, it } from 'vitest';

import { HostProject } from '../support/host-project.ts';

const handOvers = {
  succeeds: '() => {}',
  throws: "() => { throw new Error('the peer refuses'); }",
  hangs: '() => new Promise(() => {})',
};

const close = 'await new Promise((resolve) => server.close(resolve))';
const signal = "process.kill(process.pid, 'SIGTERM'); setInterval(() => {}, 1_000)";

it.each<[keyof typeof handOvers, string, number]>([
  ['throws', `stopOnSignals(node); await served.stop(); ${signal}`, 1],
  ['throws', `leaveOnExit(node); ${close}; node.unref()`, 1],
  ['throws', `leaveOnExit(node); await node.stop(); process.exit(0)`, 1],
  ['hangs', `leaveOnExit(node); server.close(); process.exit(0)`, 1],
  ['succeeds', `leaveOnExit(node); ${close}; process.exit(0)`, 0],
  ['throws', `leaveOnExit(node)(); await node.stop()`, 0],
  ['throws', `const undo = leaveOnExit(node); await node.stop(); undo()`, 0],
  ['throws', `leaveOnExit(node); await node.stop(); process.exit(143)`, 143],
])('if handOver %s, `%s` ends with the code %i', async (handOver, end, code) => {
  using project = new HostProject({
    'app.mjs': `
      import { createServer } from 'node:http';
      import { createNode, leaveOnExit, stopOnSignals } from 'folkmoot';
      import { createRegistry } from 'folkmoot/registry';
      const node = await createNode({ bind: '127.0.0.1:0', logger: false });
      const registry = await createRegistry(node);
      const server = createServer().listen(0, '127.0.0.1');
      const served = await registry.serve('log', server, { drainGraceMs: 0, handOver: ${handOvers[handOver]} });
      ${end};`,
  });
  const child = fork(project.path('app.mjs'), {
    execArgv: [],
    silent: true,
    timeout: 60_000,
    killSignal: 'SIGKILL',
  });
  const [[exitCode], said] = await Promise.all([once(child, 'exit'), text(child.stderr!)]);
  expect([exitCode, said.includes('The handOver of log')]).toEqual([code, code === 1]);
  expect(/await the callback of close .* catch the error/.test(said)).toBe(code === 1);
});
