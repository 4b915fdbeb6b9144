/** examples/partitioned-log.mjs as real processes that are scaled up and down under load. */
// @module-tag night
// @module-tag heavy

import { createNode, formatAddress } from 'folkmoot';
import { createRegistry } from 'folkmoot/registry';
import { expect, it } from 'vitest';

import { CheckedLoad, LogServers } from '../support/example-logs/partitioned-log.ts';

it('no read misses a confirmed record while 3 servers become 8, and then 3', async () => {
  await using node = await createNode({ name: 'user', bind: '127.0.0.1:0', label: 'log' });
  const registry = await createRegistry(node);
  const env = { SEEDS: formatAddress(node.address), BIND: '127.0.0.1:0' };
  await using servers = new LogServers(registry, env);
  await servers.start(['a', 'b', 'c']);
  await using load = new CheckedLoad(registry, 4);
  await load.more(200);
  await servers.start(['d', 'e', 'f', 'g', 'h']);
  await load.more(200);
  // All three first servers stop at once, so all holders of some partitions do.
  await servers.stop(['a', 'b', 'c', 'd', 'e']);
  await load.more(200);
  const { confirmed, found } = await load.end();
  expect(found).toEqual(confirmed);
}, 480_000);
