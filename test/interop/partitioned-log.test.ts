/** examples/partitioned-log.mjs outside the repository, with real processes and files, on gossip and on etcd. */
// @module-tag long

import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { createNode, formatAddress } from 'folkmoot';
import { connectEtcd } from 'folkmoot/etcd';
import { createRegistry } from 'folkmoot/registry';
import type { RegistryWithPartitions } from 'folkmoot/registry';
import { describe, expect, it } from 'vitest';

import { certificates } from '../support/certificates.ts';
import { etcdLogin, etcdPeer, EtcdServer } from '../support/etcd-server.ts';
import { CheckedLoad, logSource, LogServers } from '../support/partitioned-log.ts';

describe.concurrent(
  'the partitioned log keeps every record through a lost disk, and a restart of all servers',
  () => {
    it('on gossip', async () => {
      await using node = await createNode({ name: 'user', bind: '127.0.0.1:0', label: 'log' });
      const env = { SEEDS: formatAddress(node.address), BIND: '127.0.0.1:0' };
      await expectKept(await createRegistry(node), logSource, env);
    }, 300_000);

    it.skipIf(etcdPeer?.status !== 'ready')(
      'on etcd, with one line changed',
      async () => {
        await using etcd = await EtcdServer.start();
        const url = `https://127.0.0.1:${etcd.port}`;
        const options = { url, ...etcdLogin, tls: { ca: certificates.ca } };
        await using registry = await connectEtcd(options);
        const line = /On etcd instead: (?<call>.*connectEtcd)\(/.exec(logSource)?.groups?.['call'];
        const changed = logSource.replace(
          /const registry = .*$/m,
          () => `const registry = ${line}({ name, ...${JSON.stringify(options)} });`,
        );
        await expectKept(registry, changed, {});
      },
      300_000,
    );
  },
);

async function expectKept(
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
  await load.more(20);
  const { confirmed, found } = await load.end();
  expect(found).toEqual(confirmed);

  // The disk of a is empty now. That of c is lost, and the files of b end in a torn record.
  await servers.kill(['b', 'c']);
  rmSync(servers.folderOf('c'), { recursive: true });
  for (const file of servers.filesOf('b'))
    appendFileSync(join(servers.folderOf('b'), file), '0badc0de\t"key-1"\t"to');
  await servers.startWithoutData(['a', 'c']);
  await servers.start(['b']);
  expect(await load.end()).toEqual({ confirmed, found: confirmed });

  await servers.stop(['a']);
  await servers.kill(['b']);
  expect(await load.end()).toEqual({ confirmed, found: confirmed });
}
