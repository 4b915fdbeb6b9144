/** Servers with partitions move from gossip to etcd, with a mirror in each direction. */
// @module-tag long

import { fileURLToPath } from 'node:url';

import { createNode, formatAddress } from 'folkmoot';
import { connectEtcd } from 'folkmoot/etcd';
import { createRegistry } from 'folkmoot/registry';
import type { FolkmootRegistry } from 'folkmoot/registry';
import { serveRpc } from 'folkmoot/rpc';
import { expect, it } from 'vitest';

import { RunningSubcommand } from '../support/commands/running-subcommand.ts';
import { waitFor } from '../support/results/wait-for.ts';
import { etcdLogin, etcdPeer, EtcdServer } from '../support/servers/etcd-server.ts';
import { etcdAccess } from '../support/servers/server-fixtures.ts';

async function own(registry: FolkmootRegistry, port: number) {
  const partitions = registry.partitions('log', { count: 4, copies: 3 });
  await partitions.own({ acquire() {}, sync() {}, stored: false, release() {} });
  await registry.register('log', { port });
  return partitions;
}

const onGossip = (name: string, seeds: string[] = []) =>
  createNode({ name, bind: '127.0.0.1:0', seeds, logger: false });

it.skipIf(etcdPeer?.status !== 'ready')(
  'a server that has crashed on gossip and returns on etcd lets the next one stop',
  async () => {
    await using etcd = await EtcdServer.start();
    await using stack = new AsyncDisposableStack();
    const b = stack.use(await onGossip('b'));
    const c = stack.use(await onGossip('c', [formatAddress(b.address)]));
    const a = stack.use(await onGossip('a', [formatAddress(b.address)]));
    const partitions = await own(await createRegistry(b), 8002);
    await own(await createRegistry(c), 8003);
    await own(await createRegistry(a), 8001);
    const serverOf = (name: string) =>
      partitions.status()?.servers.find(({ node }) => node === name);
    const isWhole = () =>
      serverOf('a')?.state === 'serving' &&
      serverOf('a')?.holds === 4 &&
      serverOf('b')?.canStop === true;
    await waitFor(isWhole, { describe: 'all hold their copies', deadlineMs: 60_000 });

    await a.shutdown();
    await waitFor(() => serverOf('a')?.state === 'failed', { deadlineMs: 60_000 });
    expect(serverOf('b')?.canStop).toBe(false);

    const environment = {
      FOLKMOOT_RPC_ADDR: formatAddress((await serveRpc(b, { listen: '127.0.0.1:0' })).address),
      ETCDCTL_USER: `${etcdLogin.user}:${etcdLogin.password}`,
      ETCDCTL_CACERT: fileURLToPath(new URL('../support/tls/ca.pem', import.meta.url)),
    };
    const mirror = (from: string, to: string) =>
      stack.adopt(
        new RunningSubcommand(['mirror', `-from=${from}`, `-to=${to}`], environment),
        async (running) => {
          running.interrupt();
          await running.end();
        },
      );
    const store = `etcd://127.0.0.1:${etcd.port}?tls=true`;
    mirror('gossip', store);
    mirror(store, 'gossip');
    const options = {
      url: `https://127.0.0.1:${etcd.port}`,
      logger: false,
      ...etcdAccess,
    } as const;
    const returned = stack.use(await connectEtcd({ ...options, name: 'a', address: '127.0.0.1' }));
    await waitFor(() => returned.resolve('log').length === 2, { deadlineMs: 60_000 });
    await own(returned, 8001);
    await waitFor(isWhole, {
      describe: 'the gossip side counts the returned server',
      deadlineMs: 60_000,
    });
  },
);
