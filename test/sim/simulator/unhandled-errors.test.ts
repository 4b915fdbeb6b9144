/** An error that would end a server's real process fails the run. `testing/real-process` tries each test runner. */

import { createServer, get } from 'node:http';
import { PassThrough } from 'node:stream';
import { expect, it, onTestFinished, vi } from 'vitest';

import { Deferred } from '../../../src/utils/deferred.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

const error = new Error('nobody catches');
const reject = (): void => void Promise.reject(error);
function throwError(): never {
  throw error;
}

function listen(event: 'uncaughtException' | 'unhandledRejection', listener: () => void): void {
  process.on(event, listener);
  onTestFinished(() => void process.off(event, listener));
}

it.each<[string, () => unknown]>([
  ['a rejection', reject],
  ['an error event', () => new PassThrough().destroy(error)],
  ['an error in nextTick', () => process.nextTick(throwError)],
  ['an error of a listener', () => AbortSignal.timeout(1).addEventListener('abort', throwError)],
  [
    'a rejection in an HTTP handler',
    () => createServer(reject).listen(80, () => get('http://n2/')),
  ],
])('%s that nobody handles fails the run', async (_, fail) => {
  using cluster = await startCluster({ nodes: 2 }, (node) => {
    if (node.name === 'n2') setTimeout(fail, 5_000);
  });
  await expect(cluster.run(60_000)).rejects.toThrow('the code of n2 threw: nobody catches');
});

it('the listener of the test saves nobody, and its author is told', async () => {
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
  listen('unhandledRejection', () => undefined);
  await expect(startCluster({ nodes: 1 }, reject)).rejects.toThrow('the code of n1 threw');
  expect(warn.mock.calls[0]?.[0]).toContain("add its listener in the server's code");
});

it('the listener of another server saves nobody', async () => {
  const cluster = await startCluster({ nodes: 2 }, (node) => {
    if (node.name === 'n1') listen('unhandledRejection', () => undefined);
    setTimeout(reject, 5_000);
  });
  await expect(cluster.run(10_000)).rejects.toThrow('the code of n2 threw: nobody catches');
});

it('a listener ends with its server, and a function that another has added stays', async () => {
  const listener = vi.fn<() => void>();
  const before = process.listenerCount('unhandledRejection');
  const cluster = await startCluster({ nodes: 2 }, () => listen('unhandledRejection', listener));
  await cluster.call('n1', () => process.off('unhandledRejection', listener));
  await expect(cluster.call('n1', reject)).rejects.toThrow('the code of n1 threw');
  cluster.crash('n1');
  await cluster.call('n2', reject);
  expect(listener).toHaveBeenCalledOnce();
  cluster.close();
  expect(process.listenerCount('unhandledRejection')).toBe(before);
});

it('a listener does not hide an endless loop', async () => {
  const loop = (): void => void setImmediate(loop);
  const start = startCluster({ nodes: 1 }, () => {
    listen('uncaughtException', () => undefined);
    loop();
  });
  await expect(start).rejects.toThrow('time cannot go on');
});

it('the code of a crashed process cannot fail the run', async () => {
  const gate = new Deferred();
  const cluster = await startCluster({ nodes: 2 }, (node) => {
    if (node.name === 'n1') void gate.promise.then(throwError);
  });
  cluster.crash('n1');
  await expect(cluster.call('n2', () => gate.resolve())).resolves.toBeUndefined();
});

it.each([0, 1, 2, 5, 50])(
  'a crash %i ms into calls that handle their errors is no failure',
  async (ms) => {
    using cluster = await startCluster({ nodes: 3 }, async (node) => {
      const registry = await createRegistry(node);
      const server = createServer((_, response) => setTimeout(() => response.end(), 20));
      await registry.serve('web', server.listen(80));
      return registry;
    });
    for (const name of cluster.names) {
      await cluster.call(name, (registry, node) => {
        void Promise.allSettled([
          fetch('http://n1/').then((response) => response.text()),
          fetch('http://n2/').then((response) => response.text()),
          node.query('nobody answers', '').summary,
          node.setTags({ role: 'new' }),
          registry.waitFor('missing'),
        ]);
      });
    }
    await cluster.run(ms);
    cluster.crash('n1');
    await expect(cluster.settle()).resolves.toBeUndefined();
  },
);

it('a listener calls a mock of process.exit', async () => {
  using exit = vi.spyOn(process, 'exit').mockReturnValue(undefined as never);
  await startCluster({ nodes: 1 }, () => {
    listen('unhandledRejection', () => process.exit(1));
    reject();
  });
  expect(exit.mock.calls).toEqual([[1]]);
});

it('a function that each server has added hears an error once', async () => {
  const listener = vi.fn<() => void>();
  const cluster = await startCluster({ nodes: 3 }, () => listen('unhandledRejection', listener));
  await cluster.call('n1', reject);
  expect(listener).toHaveBeenCalledOnce();
});

it('the failure shows a reason that is no error', async () => {
  const reason = Object.assign(Object.create(null), { code: 7 }) as Error;
  const start = startCluster({ nodes: 1 }, () => void Promise.reject(reason));
  await expect(start).rejects.toThrow(/the code of n1 threw: .*code: 7/);
});

it.each([
  ['listeners', () => process.listeners('uncaughtException').length],
  ['listenerCount', () => process.listenerCount('uncaughtException')],
])('a listener that exits if %s shows no other one fails the run', async (_, count) => {
  const start = startCluster({ nodes: 1 }, () => {
    listen('uncaughtException', () => count() === 1 && process.exit(1));
    new PassThrough().destroy(error);
  });
  await expect(start).rejects.toThrow('the code of n1 threw: nobody catches');
});
