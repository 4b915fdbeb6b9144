/** examples/partitioned-log.mjs outside the repository, on gossip and on etcd. */
// @module-tag long

import { createNode, formatAddress } from 'folkmoot';
import { connectEtcd } from 'folkmoot/etcd';
import { createRegistry } from 'folkmoot/registry';
import type { RegistryWithPartitions } from 'folkmoot/registry';
import { describe, expect, it } from 'vitest';

import { certificates } from '../support/certificates.ts';
import { etcdLogin, etcdPeer, EtcdServer } from '../support/etcd-server.ts';
import { CheckedLoad, logSource, LogServers } from '../support/partitioned-log.ts';

describe.concurrent('the partitioned log', () => {
  it('has at most 100 lines, of which at most 15 concern placement', () => {
    const lines = logSource.trimEnd().split('\n');
    expect(lines.length).toBeLessThanOrEqual(100);
    const placing = /partitions[.(]|holders(?:Min|\.| =)|^ {4}(?:acquire|sync|release):/;
    expect(lines.filter((line) => placing.test(line)).length).toBeLessThanOrEqual(15);
  });

  it('misses no record while a server is replaced', async () => {
    await using node = await createNode({ name: 'user', bind: '127.0.0.1:0', label: 'log' });
    const env = { SEEDS: formatAddress(node.address), BIND: '127.0.0.1:0' };
    await expectReplaced(await createRegistry(node), logSource, env);
  });

  it.skipIf(etcdPeer?.status !== 'ready')('does so on etcd, with one line changed', async () => {
    await using etcd = await EtcdServer.start();
    const url = `https://127.0.0.1:${etcd.port}`;
    const options = { url, ...etcdLogin, tls: { ca: certificates.ca } };
    await using registry = await connectEtcd(options);
    const line = /On etcd instead: (?<call>.*connectEtcd)\(/.exec(logSource)?.groups?.['call'];
    const changed = logSource.replace(
      /const registry = .*$/m,
      () => `const registry = ${line}({ name, ...${JSON.stringify(options)} });`,
    );
    await expectReplaced(registry, changed, {});
  });
});

async function expectReplaced(
  registry: RegistryWithPartitions,
  code: string,
  env: Record<string, string>,
) {
  await using servers = new LogServers(registry, code, env);
  await servers.start(['a', 'b']);
  await using load = new CheckedLoad(registry, 1);
  await load.more(20);
  await servers.start(['c']);
  await servers.stop(['a']);
  const { confirmed, found } = await load.end();
  expect(found).toEqual(confirmed);
}
