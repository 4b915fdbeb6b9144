/**
 * `node scripts/stored-entries.mjs [root]` lets a build register services on a real Consul, etcd and ZooKeeper, and
 * copies what each server then holds into `test/fixtures/stored-entries/<its version>`. Run it for a release that
 * changes a layout. Never rewrite an existing folder.
 */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { root } from './run.mjs';

const { ConsulServer } = await import('../test/support/servers/consul-server.ts');
const { EtcdServer } = await import('../test/support/servers/etcd-server.ts');
const { etcdAccess } = await import('../test/support/servers/server-fixtures.ts');
const { ZooKeeperServer } = await import('../test/support/servers/zookeeper-server.ts');
const { waitFor } = await import('../test/support/results/wait-for.ts');
const { childrenOf, readNode } = await import('../src/backends/zookeeper/zk-nodes.ts');

const build = resolve(process.argv[2] ?? root);
const { version } = JSON.parse(readFileSync(join(build, 'package.json'), 'utf8'));
const hasAllFields = Number(version.split('.')[1]) >= 3;
const load = (kind) => import(pathToFileURL(join(build, 'dist', kind, 'index.js')).href);
const folder = join(root, 'test/fixtures/stored-entries', version);
mkdirSync(folder);

const options = { name: 'shop 1', address: '10.0.0.1', ttlMs: 9_000, logger: false };

await record('consul', await ConsulServer.start({ open: true }), {
  connect: ({ connectConsul }, { url }) => connectConsul({ ...options, url }),
  read: async (consul) => {
    // The agent passes its state on to the catalog a moment later.
    const checks = Object.values(await consul.get('agent/checks'));
    await waitFor(async () => {
      const listed = await consul.get('health/state/any');
      const isListed = ({ CheckID, Status, Output }) =>
        listed.some(
          (one) => one.CheckID === CheckID && one.Status === Status && one.Output === Output,
        );
      return checks.every(isListed);
    });
    const names = Object.keys(await consul.get('catalog/services'));
    const read = (name) => consul.get(`health/service/${name}`);
    return (await Promise.all(names.filter((name) => name !== 'consul').map(read))).flat();
  },
});

await record('etcd', await EtcdServer.start(), {
  connect: ({ connectEtcd }, { port }) =>
    connectEtcd({ ...options, ...etcdAccess, url: `https://127.0.0.1:${port}` }),
  read: (etcd) => etcd.read('folkmoot/'),
});

await record('zookeeper', await ZooKeeperServer.start(), {
  connect: ({ connectZooKeeper }, { port }) =>
    connectZooKeeper({ ...options, servers: `127.0.0.1:${port}` }),
  read: async (zooKeeper) => {
    const { client, connection } = await zooKeeper.connect();
    const below = async (paths) =>
      (await Promise.all(paths.map((path) => childrenOf(connection, path)))).flat();
    const paths = await below(await below(await below(['/folkmoot'])));
    const read = async (path) => [path, JSON.parse((await readNode(connection, path)).data)];
    const znodes = await Promise.all(paths.toSorted((a, b) => a.localeCompare(b)).map(read));
    await client.close();
    return Object.fromEntries(znodes);
  },
});

async function record(kind, server, { connect, read }) {
  try {
    const registry = await connect(await load(kind), server);
    await registerAll(registry);
    writeFileSync(join(folder, `${kind}.json`), `${JSON.stringify(await read(server), null, 2)}\n`);
    await registry.close();
  } finally {
    await server[Symbol.asyncDispose]();
  }
}

async function registerAll(registry) {
  const check = (name) => ({ name, ttlMs: 3_600_000, initialStatus: 'passing' });
  const web = await registry.register({
    service: 'web',
    // Each server needs such an id escaped.
    id: hasAllFields ? 'web//ü,1' : 'web/ü,1',
    port: 80,
    tags: ['v2', 'blue'],
    // Consul refuses such a key, and a value of more than 512 bytes.
    meta: { shard: '7', 'build.id': 'x'.repeat(hasAllFields ? 600 : 6) },
    weight: 3,
    zone: 'east',
    checks: [check('ready'), check('disk')],
    ...(hasAllFields && {
      warningWeight: 2,
      restartGraceMs: 30_000,
      enableTagOverride: true,
      taggedAddresses: { wan: { address: '192.0.2.1', port: 443 } },
    }),
  });
  await web.report('disk', 'warning', 'nearly full');
  const db = await registry.register({ service: 'db', address: 'fd00::2', port: 5432, weight: 0 });
  await db.drain({ graceMs: 0 });
  const cache = await registry.register({ service: 'cache', port: 6379, checks: [check('ping')] });
  await cache.report('ping', 'critical', 'refused');
  await cache.maintenance(true, 'new disk');
  if (!hasAllFields) return;
  await registry.register({ service: 'worker' });
  await registry.own.putCheck('', { ...check('load'), initialStatus: 'warning' });
  await waitFor(() => web.instance.nodeHealth === 'warning');
  // An update resolves when the server has the service's latest state.
  for (const registration of registry.registrations.values()) await registration.update({});
}
