/** Sockets by name in the simulator: failover, and what ends a connection whose node has failed. */

import { once } from 'node:events';
import { createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { describe, expect, it } from 'vitest';

import { createSocket } from '../../../src/clients/net/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

/** Each server answers on port 7 when its client has ended. The service `db` is on n2. */
async function start() {
  const cluster = await startCluster({ nodes: 5 }, async (node) => {
    createServer({ allowHalfOpen: true }, (socket) => {
      text(socket.iterator({ destroyOnReturn: false })).then(
        (query) => socket.end(`${node.name}: ${query}`),
        () => undefined,
      );
    }).listen(7);
    const registry = await createRegistry(node);
    if (node.name === 'n2') await registry.register('db', { port: 7 });
    return registry;
  });
  await cluster.call('n1', (registry) => registry.waitFor('db'));
  return cluster;
}

it('a socket by name keeps its writes while it waits for an instance and fails over', async () => {
  const cluster = await start();
  await cluster.call('n3', (registry) => registry.register('db', { port: 8 }));
  await cluster.call('n1', (registry) => registry.waitFor('db', { min: 2 }));
  const answers = await cluster.call('n1', (registry) =>
    Promise.all(
      [1, 2].map((count) => text(createSocket(registry, 'db').connect().end(`${count}`))),
    ),
  );
  expect(answers).toEqual(['n2: 1', 'n2: 2']);
  const late = await cluster.call('n1', async (registry) => {
    const socket = createSocket(registry, 'late', { waitMs: 5_000 }).connect().end('3');
    await registry.register('late', { port: 7 });
    return text(socket);
  });
  expect(late).toBe('n1: 3');
});

describe('a query that waits for its answer', () => {
  async function ask() {
    const cluster = await start();
    const outcome: { code?: unknown; at?: number } = {};
    await cluster.call('n1', async (registry) => {
      const socket = createSocket(registry, 'db').connect();
      socket.on('error', ({ code }: NodeJS.ErrnoException) =>
        Object.assign(outcome, { code, at: cluster.now }),
      );
      socket.write('query');
      await once(socket, 'connect');
    });
    const untilFailed = async (): Promise<number> => {
      while (cluster.node('n1').members.get('n2')?.status !== 'failed') await cluster.run(50);
      return cluster.now;
    };
    return { cluster, outcome, untilFailed };
  }

  it.each(['vanishes', 'is paused'])(
    'ends within 2 s of the failure of a node that %s',
    async (how) => {
      const { cluster, outcome, untilFailed } = await ask();
      if (how === 'vanishes') cluster.faults.isolate(['n2']);
      else cluster.faults.pause('n2', 600_000);
      const failedAt = await untilFailed();
      await cluster.run(5_000);
      expect(outcome.code).toBe('ERR_INSTANCE_LOST');
      expect(outcome.at).toBeLessThanOrEqual(failedAt + 2_000);
    },
  );

  it('goes on while only the node is down, also with packet loss, and ends when the machine vanishes too', async () => {
    const { cluster, outcome, untilFailed } = await ask();
    await cluster.call('n2', (_, node) => node.shutdown());
    await untilFailed();
    cluster.faults.network({ lossRate: 0.02 });
    await cluster.run(120_000);
    expect(outcome).toEqual({});
    cluster.faults.isolate(['n2']);
    await cluster.run(3_000);
    expect(outcome.code).toBe('ERR_INSTANCE_LOST');
  });
});
