/** A server that listens only on loopback, on a node that other machines can reach. */

import { createServer } from 'node:http';
import { expect, it } from 'vitest';

import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

it.each([
  ['is refused', {}, 'ERR_OPTION'],
  ['is registered at an address that the program gives', { address: '127.0.0.1' }, '127.0.0.1'],
])('a server on loopback %s', async (_, options, outcome) => {
  using cluster = await startCluster({ nodes: ['a'] }, (node) => createRegistry(node));
  const serving = cluster.call('a', async (registry) => {
    const served = await registry.serve('web', createServer().listen(80, '127.0.0.1'), options);
    return (await served.registered).instance?.address;
  });
  expect(await serving.catch(({ code }: { code: string }) => code)).toBe(outcome);
});
