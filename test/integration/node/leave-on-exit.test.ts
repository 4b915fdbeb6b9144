/** With `leaveOnExit`, a program ends as it does without Folkmoot, and the other members see a leave. */
// @module-tag long

import { fork } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { filter, firstValueFrom } from 'rxjs';
import { afterAll, expect, it } from 'vitest';
import { createNode, formatAddress, leaveOnExit } from '../../../dist/index.js';
import { HostProject } from '../support/host-project.ts';

const peer = await createNode({ name: 'peer', bind: '127.0.0.1:0', logger: false });
afterAll(() => peer.shutdown());

const startOf = (name: string): string => `
  import { createNode, leaveOnExit, stopOnSignals } from 'folkmoot';
  const node = await createNode({ name: '${name}', bind: '127.0.0.1:0', logger: false });
  await node.join(['${formatAddress(peer.address)}'])`;

async function terminate(name: string, code: string) {
  using project = new HostProject({
    'app.mjs': `${startOf(name)};
      const server = setInterval(() => {}, 1_000);
      const finish = async () => { await node.emit('last'); clearInterval(server); console.log('finished'); };
      ${code};
      process.send('up');`,
  });
  const gone = firstValueFrom(
    peer.member$.pipe(
      filter(({ kind, members }) => /leave|failed/.test(kind) && members[0]?.name === name),
    ),
  );
  const child = fork(project.path('app.mjs'), {
    execArgv: [],
    silent: true,
    timeout: 60_000,
    killSignal: 'SIGKILL',
  });
  const outputs = Promise.all(
    [child.stdout, child.stderr].map(async (one) => (one ? text(one) : '')),
  );
  const exit = once(child, 'exit');
  await once(child, 'message');
  child.kill('SIGTERM');
  const [exitCode, signal] = await exit;
  return { said: (await outputs).join(''), end: exitCode ?? signal, seen: (await gone).kind };
}

const raiseAgain = "process.off('SIGTERM', own); process.kill(process.pid, 'SIGTERM')";

it.each([
  ['exits', "process.on('SIGTERM', () => finish().then(() => process.exit(143)))", 143],
  ['runs empty', "process.once('SIGTERM', finish)", 0],
  [
    'raises the signal again if it listens alone',
    `process.on('SIGTERM', async function own() { if (process.listenerCount('SIGTERM') > 1) return; await finish(); ${raiseAgain}; })`,
    'SIGTERM',
  ],
])('a host that %s finishes its own shutdown, and leaves the cluster', async (name, host, end) => {
  const ended = await terminate(name.replaceAll(' ', '-'), `${host}; leaveOnExit(node)`);
  expect(ended).toEqual({ said: 'finished\n', end, seen: 'member-leave' });
});

it('a host without a handler dies of the signal, also after two calls', async () => {
  const ended = await terminate('plain', 'leaveOnExit(node); leaveOnExit(node)');
  expect(ended).toEqual({ said: '', end: 'SIGTERM', seen: 'member-leave' });
});

it('a process that crashes does not leave the cluster', async () => {
  using project = new HostProject({
    'app.mjs': `${startOf('crash')}; leaveOnExit(node); throw new Error('a bug');`,
  });
  expect(() => project.node(['app.mjs'])).toThrow('a bug');
  await firstValueFrom(peer.members$.pipe(filter(() => peer.members.has('crash'))));
  await peer.stats();
  expect(peer.members.get('crash')?.status).toMatch(/alive|suspect|failed/);
});

it('stopOnSignals says when it may cut another handler short, and only then', async () => {
  const shared = await terminate(
    'shared',
    "process.once('SIGTERM', () => {}); stopOnSignals(node)",
  );
  expect(shared).toMatchObject({ said: expect.stringContaining('leaveOnExit'), end: 0 });
  const alone = await terminate('alone', 'leaveOnExit(node); stopOnSignals(node)');
  expect(alone).toEqual({ said: '', end: 0, seen: 'member-leave' });
});

it('leaveOnExit refuses a node without a thread of its own, and removes its listeners when asked', async () => {
  await using inline = await createNode({ bind: '127.0.0.1:0', runtime: 'inline', logger: false });
  expect(() => leaveOnExit(inline)).toThrow('await node.stop()');
  const counts = () =>
    ['SIGTERM', 'exit', 'removeListener'].map((name) => process.listenerCount(name));
  const before = counts();
  leaveOnExit(peer)();
  expect(counts()).toEqual(before);
});
