/** examples/partitioned-log.mjs as real processes on Consul, etcd and ZooKeeper, while most of its disks are away. */
// @module-tag long
// @module-tag heavy

import type { FolkmootRegistry } from 'folkmoot/registry';
import { describe, expect, it } from 'vitest';

import { CheckedLoad, LogServers, logSource } from '../support/example-logs/partitioned-log.ts';
import { consulPeer, ConsulServer } from '../support/servers/consul-server.ts';
import { etcdPeer, EtcdServer } from '../support/servers/etcd-server.ts';
import {
  consulFixture,
  etcdFixture,
  zooKeeperFixture,
} from '../support/servers/server-fixtures.ts';
import type { StoreFixture } from '../support/servers/server-fixtures.ts';
import { hasZooKeeper, ZooKeeperServer } from '../support/servers/zookeeper-server.ts';
import { nightUnless } from '../support/runner/night.ts';

/** A server that is busy with its files must not lose its registration. */
const ttlMs = 6_000;

/** Changes the line of the example that opens the registry. */
async function sourceOn(fixture: StoreFixture): Promise<string> {
  const { module, open, options } = await fixture.processSetting('');
  const given = JSON.stringify({ ...options, ttlMs, address: '127.0.0.1' });
  const line = `const registry = await (await import('${module}')).${open}({ ...${given}, name });`;
  return logSource.replace(/const registry = .*/, () => line);
}

describe.each([
  ['Consul', consulPeer?.status === 'ready', async () => consulFixture(await ConsulServer.start())],
  ['etcd', etcdPeer?.status === 'ready', async () => etcdFixture(await EtcdServer.start())],
  ['ZooKeeper', hasZooKeeper, async () => zooKeeperFixture(await ZooKeeperServer.start())],
])('on %s', (store, isInstalled, startFixture) => {
  it.runIf(isInstalled)(
    'a partition neither starts empty nor serves from one copy of three, resumes with two, and replaces the third',
    // Partitions know only the registry's interface, which the contract tests check for each store.
    { ...nightUnless(store === 'etcd'), timeout: 600_000 },
    async () => {
      await using fixture = await startFixture();
      await using registry = (await fixture.open('user', { ttlMs })) as FolkmootRegistry;
      await using servers = new LogServers(registry, {}, await sourceOn(fixture));
      await servers.start(['a', 'b', 'c']);
      await using load = new CheckedLoad(registry, 1);
      await load.more(20);
      const { confirmed } = await load.end();

      await servers.kill(['b', 'c']);
      await servers.untilOutnumbered('a');
      const partitions = registry.partitions('log', { count: 64, copies: 3 });
      const holders = new Set<string>();
      const watching = partitions.holders$.subscribe(() => {
        for (let partition = 0; partition < partitions.count; partition += 1)
          for (const { node } of partitions.holdersOfPartition(partition)) holders.add(node);
      });
      await servers.startWithoutData(['d', 'e']);
      await servers.kill(['a']);
      await servers.startWithoutData(['f']);
      await servers.startOutnumbered('b');
      watching.unsubscribe();
      expect([...holders, ...['d', 'e', 'f'].flatMap((name) => servers.filesOf(name))]).toEqual([]);

      await servers.kill(['d', 'e', 'f']);
      await servers.start(['c']);
      await servers.start(['g']);
      expect(await load.end()).toEqual({ confirmed, found: confirmed });
    },
  );
});
