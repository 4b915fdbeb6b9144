/** A configured seed counts as a seed, also if the snapshot has its address. */

import { expect, it } from 'vitest';

import { startCluster } from '../../../src/testing/index.ts';

const [oldKey, newKey] = [Buffer.alloc(32, 1), Buffer.alloc(32, 2)];

/** Returns a cluster in which `off` has `seed` in its snapshot, and is switched off. */
async function start(seeds: readonly string[]) {
  const node = (name: string) => ({
    encryptKey: oldKey,
    ...(name === 'off' && { snapshot: '/snapshot', seeds }),
  });
  const cluster = await startCluster(
    { nodes: ['seed', 'off'], join: false, node },
    () => undefined,
  );
  await cluster.call('off', (_, own) => own.join(['seed']));
  await cluster.run(5_000);
  cluster.crash('off');
  await cluster.run(60_000);
  return cluster;
}

it.each([
  [['seed'], false],
  [[], true],
])(
  'with the seeds %j, a node that has missed a key rotation has isReady %s',
  async (seeds, isReady) => {
    const cluster = await start(seeds);
    await cluster.call('seed', async (_, { keys }) => {
      await keys.install(newKey);
      await keys.use(newKey, { configured: true });
      await keys.remove(oldKey, { configured: true });
    });
    cluster.restart('off');
    await cluster.run(30_000);
    expect(cluster.node('off').isReady).toBe(isReady);

    await cluster.call('seed', async (_, { keys }) => {
      await keys.install(oldKey);
      await keys.use(oldKey, { configured: true });
    });
    await cluster.until(() => cluster.node('off').isReady, { withinMs: 300_000 });
  },
);

it('a node joins a seed that has a new name before it is ready', async () => {
  const cluster = await start(['10.0.0.1']);
  cluster.crash('seed');
  cluster.add('heir', { ip: '10.0.0.1' });
  await cluster.run(1_000);
  cluster.restart('off');
  await cluster.run(1);
  const node = cluster.node('off');
  expect(await cluster.until(node.ready().then(() => node.members.has('heir')))).toBe(true);
});

it('silent seeds hold up a node for one timeout, not for two', async () => {
  const seeds = ['a', 'b', 'c', 'd'];
  const node = { snapshot: '/snapshot', seeds };
  const cluster = await startCluster({ nodes: [...seeds, 'off'], node }, () => undefined);
  await cluster.run(5_000);
  for (const name of cluster.names) cluster.crash(name, { host: true });
  cluster.restart('off');
  await cluster.run(15_000);
  expect(cluster.node('off').isReady).toBe(true);
});
