/** examples/partitioned-log.mjs as real processes, of which those without data start first. */
// @module-tag long
// @module-tag heavy

import { createNode, formatAddress } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { expect, it } from 'vitest';

import { CheckedLoad, LogServers } from '../support/example-logs/partitioned-log.ts';

it('new servers and one that has handed everything over start no partition empty', async () => {
  await using node = await createNode({ name: 'user', bind: '127.0.0.1:0', label: 'log' });
  const registry = await createRegistry(node);
  const env = { SEEDS: formatAddress(node.address), BIND: '127.0.0.1:0' };
  await using servers = new LogServers(registry, env);
  await servers.start(['a', 'b', 'c', 'd']);
  await using load = new CheckedLoad(registry, 1);
  await load.more(20);
  const { confirmed } = await load.end();
  await servers.stop(['a']);
  await servers.kill(['b', 'c', 'd']);
  await servers.startWithoutData(['a', 'e', 'f']);
  // One disk of three is a minority, which waits.
  await servers.start(['b', 'c']);
  expect(await load.end()).toEqual({ confirmed, found: confirmed });
}, 300_000);
