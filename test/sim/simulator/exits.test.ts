/** A server's `process.exit` ends that server. `testing/real-process` tries each test runner. */

import { connect, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';

import { Deferred } from '../../../src/utils/deferred.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import { timelineOf } from '../../support/simulation/timeline-of.ts';

const exit = (): never => process.exit(0);

function stubExit(stub: (code: number) => unknown): void {
  const before: unknown = Reflect.get(process, 'exit');
  onTestFinished(() => void Reflect.set(process, 'exit', before));
  Reflect.set(process, 'exit', stub);
}

it.each<[string, () => unknown]>([
  ['a timer', () => setTimeout(exit, 10)],
  ['a promise', () => void Promise.resolve().then(exit)],
  ['nextTick', () => process.nextTick(exit)],
  ['queueMicrotask', () => queueMicrotask(exit)],
  ['an event target', () => AbortSignal.timeout(1).addEventListener('abort', exit)],
  ['a connection', () => createServer(exit).listen(80, () => connect(80, 'n2'))],
])('the code 0 in %s ends the server as a crash does, and it can restart', async (_, start) => {
  using cluster = await startCluster({ nodes: 2 }, () => undefined);
  await cluster.call('n2', start);
  await cluster.run(1_000);
  expect(cluster.isRunning('n2')).toBe(false);
  expect(cluster.node('n1').members.get('n2')?.status).toBe('failed');
  cluster.restart('n2');
  await cluster.settle();
  expect([...cluster.apps.keys()]).toEqual(['n1', 'n2']);
});

it('a server can exit at its start, in an action, and during a graceful stop', async () => {
  const cluster = await startCluster({ nodes: 3 }, (node) => {
    if (node.name === 'n1') exit();
    void node.closed.then(exit);
  });
  await cluster.play({ steps: [{ kind: 'do', node: 'n2', what: 'exit' }] }, { exit });
  await cluster.stop('n3');
  expect(cluster.apps.size).toBe(0);
});

it('a server can exit in a function that its graceful stop calls', async () => {
  using cluster = await startCluster({ nodes: 1 }, async (node) => {
    const registry = await createRegistry(node);
    await registry.serve('web', Object.assign(createServer().listen(80), { close: exit }));
  });
  await cluster.stop('n1');
  await cluster.run(1_000);
  expect(cluster.isRunning('n1')).toBe(false);
});

it.each([1, 130, '2'])('the code %j fails the run', async (code) => {
  const cluster = await startCluster({ nodes: 2 }, () => undefined);
  const call = cluster.call('n2', () => process.exit(code));
  await expect(call).rejects.toThrow(`the code of n2 threw: it called process.exit(${code})`);
});

it('what a server does in a catch around its exit reaches nobody', async () => {
  const heard: string[] = [];
  using cluster = await startCluster({ nodes: 2 }, () => {
    createServer((peer) => {
      heard.push('a connection');
      peer.on('data', (data) => heard.push(String(data)));
    }).listen(80);
  });
  await cluster.call('n2', () => {
    const socket = connect(80, 'n1', () => {
      void Promise.resolve()
        .then(exit)
        .catch(() => {
          socket.write('a last word');
          connect(80, 'n1');
          void Promise.reject(new Error('after the exit'));
          process.exit(1);
        });
    });
  });
  await cluster.run(1_000);
  expect(heard).toEqual(['a connection']);
});

it('the exit of a crashed process does not end its successor', async () => {
  const gate = new Deferred();
  const cluster = await startCluster({ nodes: 1 }, (_, { restarts }) => {
    if (restarts === 0) void gate.promise.then(exit);
  });
  cluster.crash('n1');
  cluster.restart('n1');
  await cluster.settle();
  gate.resolve();
  await cluster.run(1_000);
  expect(cluster.isRunning('n1')).toBe(true);
});

/** Starts a server that survives an error after 5 s, and exits when its node has closed or its timer has run out. */
function startSurvivor(exitAfterMs: number) {
  const listener = (): void => undefined;
  onTestFinished(() => void process.off('unhandledRejection', listener));
  return startCluster({ nodes: 1 }, (node) => {
    process.on('unhandledRejection', listener);
    setTimeout(() => void Promise.reject(new Error('no catch')), 5_000);
    setTimeout(exit, exitAfterMs);
    void node.closed.then(exit);
  });
}

it('an exit after an error that a listener has taken fails the run with that error', async () => {
  const cluster = await startSurvivor(6_000);
  await expect(cluster.run(10_000)).rejects.toThrow('the code of n1 threw: no catch');
});

it('a server that has survived an error may exit when the test stops it', async () => {
  const cluster = await startSurvivor(600_000);
  await cluster.run(10_000);
  await expect(cluster.stop('n1')).resolves.toBeUndefined();
});

it.each<[string, () => unknown]>([
  ['at once', exit],
  ['from a timer', () => new Promise(() => void setTimeout(exit, 5_000))],
])('a call rejects if its server exits %s', async (_, work) => {
  const cluster = await startCluster({ nodes: 1 }, () => undefined);
  const message = expect.stringContaining('n1 has exited before the call returned') as string;
  await expect(cluster.call('n1', work)).rejects.toMatchObject({ code: 'ERR_STATE', message });
  expect(cluster.isRunning('n1')).toBe(false);
});

it('a call rejects as soon as its server crashes', async () => {
  const cluster = await startCluster({ nodes: 1 }, () => undefined);
  const call = cluster.call('n1', () => new Promise(() => undefined));
  cluster.crash('n1');
  await expect(call).rejects.toThrow('n1 has ended before the call returned');
});

it.each([[[]], [['n1']]])('settle fails if all servers but %j have exited', async (crashed) => {
  const cluster = await startCluster({ nodes: 2 }, () => void setTimeout(exit, 5_000));
  for (const name of crashed) cluster.crash(name);
  await expect(cluster.settle()).rejects.toThrow('the last one, n2, has ended itself by an exit');
});

it.each(['crash', 'stop'] as const)(
  "settle passes after the test's %s of the last server",
  async (end) => {
    const cluster = await startCluster({ nodes: 2 }, (node) => {
      if (node.name === 'n1') setTimeout(exit, 5_000);
      process.on('SIGTERM', exit);
    });
    await cluster.settle();
    await cluster[end]('n2');
    await expect(cluster.settle()).resolves.toBeUndefined();
  },
);

it('a timeline tells an exit from a crash', async () => {
  const printed = await timelineOf(async () => {
    const cluster = await startCluster({ nodes: 2 }, () => undefined);
    await cluster.call('n1', () => setTimeout(exit, 1));
    await cluster.run(1);
    cluster.crash('n2');
  });
  expect(printed.match(/== n\d.*/g)).toEqual(['== n1 exits', '== n2 crashes']);
});

it('a stub that the test has written gets the call', async () => {
  const codes: unknown[] = [];
  stubExit((code) => codes.push(code));
  await startCluster({ nodes: 1 }, () => process.exit(3));
  expect(codes).toEqual([3]);
});

it('a stub gets the call, even if its error reads like that of Jest', async () => {
  stubExit((code) => {
    throw new Error(`process.exit called with ${code}`);
  });
  const start = startCluster({ nodes: 1 }, () => process.exit(3));
  await expect(start).rejects.toThrow('process.exit called with 3');
});
