/** What a watcher sees of a server that stops answering. */

import { expect, it } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

it('a watch shows a silent server as suspect, and then removes it', async () => {
  const cluster = await startCluster({ nodes: 5, seed: 1 }, async (node) => {
    const registry = await createRegistry(node);
    await registry.register({ service: 'web', port: 80 });
    return registry;
  });
  await cluster.run(3_000);
  const statuses: (string | undefined)[] = [];
  cluster.apps
    .get('n1')!
    .watch('web')
    .subscribe(({ instances }) =>
      statuses.push(instances.find(({ node }) => node === 'n5')?.nodeStatus),
    );
  cluster.faults.pause('n5');
  await cluster.run(60_000);
  expect(statuses).toEqual(['alive', 'suspect', undefined]);
});
