/** Half-way through a move from gossip to a real etcd, a key leads to the same server on both sides. */
// @module-tag long

import { fileURLToPath } from 'node:url';

import { connectEtcd } from 'folkmoot/etcd';
import { createRegistry } from 'folkmoot/registry';
import type { Registry } from 'folkmoot/registry';
import { describe, expect, it } from 'vitest';

import { embed } from '../support/nodes/embedded.ts';
import { etcdLogin, etcdPeer, EtcdServer } from '../support/servers/etcd-server.ts';
import { startFolkmootAgent } from '../support/agents/folkmoot-agent.ts';
import { RunningSubcommand } from '../support/commands/running-subcommand.ts';
import { etcdAccess } from '../support/servers/server-fixtures.ts';
import { waitFor } from '../support/results/wait-for.ts';

const keys = Array.from({ length: 200 }, (_, index) => `key-${index}`);

/** For each key, the port of its owner. */
const owners = (registry: Registry) => keys.map((key) => registry.pick('log', { key })?.port);

const { status, version, reason } = etcdPeer ?? {};

describe.skipIf(status !== 'ready')(`beside etcd (${version ?? reason ?? 'not set up'})`, () => {
  it('a key has one owner on both sides of two mirrors, also after a restart without a name', async () => {
    await using etcd = await EtcdServer.start();
    await using agent = await startFolkmootAgent({ name: 'agent', flags: ['-registry'] });
    await using node = await embed('log-1', { seeds: [agent.address] });
    const connect = (name?: string): Promise<Registry> =>
      connectEtcd({
        url: `https://127.0.0.1:${etcd.port}`,
        logger: false,
        ...etcdAccess,
        ...(name !== undefined && { name }),
      });
    const gossip = await createRegistry(node);
    await using named = await connect('log-3');
    await using unnamed = await connect();
    await gossip.register('log', { id: 'first', port: 8_001 });
    await gossip.register('log', { id: 'second', port: 8_002 });
    await named.register('log', { port: 8_003 });
    await unnamed.register('log', { port: 8_004 });

    const environment = {
      FOLKMOOT_RPC_ADDR: agent.rpcAddress,
      ETCDCTL_USER: `${etcdLogin.user}:${etcdLogin.password}`,
      ETCDCTL_CACERT: fileURLToPath(new URL('../support/tls/ca.pem', import.meta.url)),
    };
    const there = `etcd://127.0.0.1:${etcd.port}?tls=true`;
    const mirrors = [
      new RunningSubcommand(['mirror', '-from', 'gossip', '-to', there], environment),
      new RunningSubcommand(['mirror', '-from', there, '-to', 'gossip'], environment),
    ];
    const bothList = (count: number) =>
      waitFor(() => [gossip, named].every((side) => side.resolve('log').length === count));
    try {
      await bothList(4);
      const before = owners(gossip);
      expect(new Set(before).size).toBe(4);
      expect(owners(named)).toEqual(before);

      await unnamed.close();
      await bothList(3);
      await using restarted = await connect();
      await restarted.register('log', { port: 8_004 });
      await bothList(4);
      expect([owners(gossip), owners(named)]).toEqual([before, before]);
    } finally {
      for (const mirror of mirrors) mirror.interrupt();
      await Promise.all(mirrors.map((mirror) => mirror.end()));
    }
  });
});
