/** A registry recovers behind a proxy that stalls, closes or delays its connections to a real store. */
// @module-tag long

import { createServer } from 'node:net';

import { describe, expect, it } from 'vitest';

import { consulPeer, ConsulServer } from '../support/servers/consul-server.ts';
import { etcdPeer, EtcdServer } from '../support/servers/etcd-server.ts';
import {
  consulFixture,
  etcdFixture,
  zooKeeperFixture,
} from '../support/servers/server-fixtures.ts';
import type { StoreFixture } from '../support/servers/server-fixtures.ts';
import { waitFor } from '../support/results/wait-for.ts';
import { hasZooKeeper, ZooKeeperServer } from '../support/servers/zookeeper-server.ts';

const ttlMs = 4_000;

/** Starts a server. Returns a function that opens another way to it. */
type Start = () => Promise<() => Promise<StoreFixture>>;

const starting =
  <S>(start: () => Promise<S>, fixture: (server: S) => Promise<StoreFixture>): Start =>
  async () => {
    const server = await start();
    return () => fixture(server);
  };

const stores = [
  ['etcd', etcdPeer?.status === 'ready', starting(() => EtcdServer.start(), etcdFixture)],
  ['Consul', consulPeer?.status === 'ready', starting(() => ConsulServer.start(), consulFixture)],
  ['ZooKeeper', hasZooKeeper, starting(() => ZooKeeperServer.start(), zooKeeperFixture)],
] as const;

for (const [name, isReady, start] of stores) {
  describe.skipIf(!isReady).concurrent(`a reader on ${name}`, () => {
    it('notices that its watches have gone silent, and then that a proxy closes them', async () => {
      const way = await start();
      await using direct = await way();
      await using balanced = await way();
      await using owner = await direct.open('owner', { ttlMs });
      const old = await owner.register('web', { id: 'old', port: 1 });
      await using reader = await balanced.open('reader', { ttlMs });
      const ids = () =>
        reader
          .resolve('web')
          .map(({ id }) => id)
          .join();
      // Renewals keep their connection busy, so only the watches become idle. ZooKeeper has one connection for both.
      const [idleMs, watches] = name === 'ZooKeeper' ? [0, 1] : [ttlMs / 2.5, 2];
      await waitFor(() => balanced.gate.silence(idleMs) >= watches);
      const next = await owner.register('web', { id: 'new', port: 2 });
      await old.deregister();
      await waitFor(() => ids() === 'new', { deadlineMs: 60_000 });

      const { accepted } = balanced.gate;
      balanced.gate.closeIdleAfter(ttlMs / 4);
      await waitFor(() => balanced.gate.accepted > accepted + 4, { deadlineMs: 60_000 });
      await next.deregister();
      await waitFor(() => ids() === '', { deadlineMs: 60_000 });
      expect(reader.resolve('web', { healthy: false })).toEqual([]);
    });
  });
}

it.skipIf(consulPeer?.status !== 'ready')(
  'a stop deregisters a server from Consul, although each request takes 2.6 s',
  async () => {
    const consul = await ConsulServer.start();
    await using direct = await consulFixture(consul);
    await using slow = await consulFixture(consul);
    // With this TTL, nothing expires during the test, and renewals are too rare to show that the store answers.
    await using owner = await slow.open('owner', { ttlMs: 120_000 });
    await owner.serve('web', createServer().listen(0, '127.0.0.1'), { eventLoopCheck: false });
    await using reader = await direct.open('reader', { ttlMs });
    await reader.waitFor('web');
    slow.gate.delayMs = 2_600;
    await owner.stop();
    await waitFor(() => reader.resolve('web', { healthy: false }).length === 0);
    expect(owner.freeze.isFrozen).toBe(false);
  },
);
