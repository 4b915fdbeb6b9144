/** Sends drawn instances through every backend, through a mirror to each store, and out of every port. */
// @module-tag long

import { Resolver } from 'node:dns/promises';

import * as fc from 'fast-check';
import { createNode, formatAddress } from 'folkmoot';
import { connectConsul } from 'folkmoot/consul';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { serveDns } from 'folkmoot/dns';
import { createObserver } from 'folkmoot/observer';
import { createRegistry } from 'folkmoot/registry';
import type { Registry, ServiceInput, ServiceInstance } from 'folkmoot/registry';
import { serveRpc } from 'folkmoot/rpc';
import { Subject } from 'rxjs';
import { expect, it } from 'vitest';

import { gossipAdapter } from '../../src/backends/mirror/gossip-adapter.ts';
import { runMirror } from '../../src/backends/mirror/run-mirror.ts';
import { serverAdapter } from '../../src/backends/mirror/server-adapter.ts';
import { connectRpc } from '../../src/ports/rpc/index.ts';
import { consulPeer, ConsulServer } from '../support/servers/consul-server.ts';
import { Resources } from '../support/processes/resources.ts';
import { etcdPeer, EtcdServer } from '../support/servers/etcd-server.ts';
import { seedOr } from '../support/runner/seed.ts';
import {
  consulFixture,
  etcdFixture,
  zooKeeperFixture,
} from '../support/servers/server-fixtures.ts';
import type { StoreFixture } from '../support/servers/server-fixtures.ts';
import { hasZooKeeper, ZooKeeperServer } from '../support/servers/zookeeper-server.ts';

const listen = '127.0.0.1:0';
const word = fc.stringMatching(/^[a-z][a-z0-9]{0,8}$/);
const text = fc.string({ unit: 'grapheme', minLength: 1, maxLength: 12 });
const port = fc.integer({ min: 1, max: 65_535 });
const plain = { noNullPrototype: true };

/** The compiler asks for a row here when a service gets a new option. */
const options = {
  address: fc.constantFrom('10.0.0.7', '10.1.2.3'),
  port,
  tags: fc.uniqueArray(word, { maxLength: 3 }),
  meta: fc.dictionary(word, text, { maxKeys: 3, ...plain }),
  weight: fc.integer({ min: 2, max: 65_535 }),
  warningWeight: fc.constantFrom(0, 1),
  zone: word,
  mode: fc.constantFrom('serving', 'serving', 'draining', 'maintenance'),
  taggedAddresses: fc.record(
    { wan: fc.record({ address: fc.constant('example.test'), port }, plain) },
    plain,
  ),
  enableTagOverride: fc.constant(true),
  restartGraceMs: fc.integer({ min: 1, max: 60_000 }),
  checks: fc
    .uniqueArray(fc.tuple(word, fc.constantFrom('passing', 'warning', 'critical')), {
      selector: ([name]) => name,
      maxLength: 2,
    })
    .map((all) =>
      all.map(([name, initialStatus]) => ({
        name: `check-${name}`,
        ttlMs: 600_000,
        initialStatus,
      })),
    ),
} satisfies Record<Exclude<keyof ServiceInput, 'service' | 'id'>, fc.Arbitrary<unknown>>;

type Field = keyof typeof options;

/** What the manual says that a way does not carry. */
const lostInMirror: readonly Field[] = ['restartGraceMs'];
const lostInConsulHttp: readonly Field[] = ['restartGraceMs', 'zone', 'mode'];

function fieldsOf(instance: ServiceInstance, lost: readonly Field[]): object {
  const { 'mirrored-from': _mark, ...meta } = instance.meta;
  const checks = instance.checks.map(({ name, status }) => `${name} ${status}`).toSorted();
  const kept = (Object.keys(options) as Field[]).filter((name) => !lost.includes(name));
  return Object.fromEntries(kept.map((name) => [name, { ...instance, meta, checks }[name]]));
}

const isReady = etcdPeer?.status === 'ready' && consulPeer?.status === 'ready' && hasZooKeeper;

it.skipIf(!isReady)(
  'each field of an instance survives every backend, mirror and port',
  async () => {
    await using resources = new Resources();
    const node = resources.add(await createNode({ name: 'a', bind: listen, logger: false }));
    const gossip = await createRegistry(node);
    const address = formatAddress((await serveRpc(node, { listen })).address);
    const url = `http://${formatAddress((await serveConsulHttp(node, { listen })).address)}`;
    const resolver = new Resolver();
    resolver.setServers([formatAddress((await serveDns(node, { listen })).address)]);
    const fixtures: Record<string, StoreFixture> = {
      etcd: resources.add(await etcdFixture(await EtcdServer.start())),
      Consul: resources.add(await consulFixture(await ConsulServer.start())),
      ZooKeeper: resources.add(await zooKeeperFixture(await ZooKeeperServer.start())),
    };
    await using users = new Resources();
    const owners: Registry[] = [];
    const ways: [
      name: string,
      Pick<Registry, 'resolve'>,
      prefix: string,
      lost: readonly Field[],
    ][] = [
      ['RPC', users.add(await createObserver({ address, logger: false })).registry, 'copied', []],
      [
        'HTTP',
        users.add(await connectConsul({ url, address: '127.0.0.1', logger: false })),
        'copied',
        lostInConsulHttp,
      ],
    ];
    const stop$ = new Subject<void>();
    const mirrors: Promise<void>[] = [];
    const ttlMs = 30_000;
    for (const [name, fixture] of Object.entries(fixtures)) {
      const reader = users.add(await fixture.open('reader', { ttlMs }));
      owners.push(users.add(await fixture.open('owner', { ttlMs })));
      ways.push(
        [name, reader, 'direct', []],
        [`a mirror to ${name}`, reader, 'copied', lostInMirror],
      );
      const from = users.add(
        await gossipAdapter(() => connectRpc({ address, reconnect: true }), undefined),
      );
      const to = users.add(
        await serverAdapter((more) => fixture.open(more.name ?? 'side', { ttlMs, ...more })),
      );
      const quiet = { copied: () => undefined, warn: () => undefined };
      const running = runMirror({
        registries: { from, to },
        name: 'm',
        group: 'g',
        since: 1,
        ttlMs,
        stop$,
        ...quiet,
      });
      mirrors.push(running);
    }
    let count = 0;
    const property = fc.property(fc.record(options, plain), async (input) => {
      count += 1;
      const { instance } = await gossip.register({ ...input, service: `copied-${count}` });
      await Promise.all(
        owners.map((owner) => owner.register({ ...input, service: `direct-${count}` })),
      );
      const { checks: _checks, ...given } = input;
      expect(instance).toMatchObject(given);
      for (const [name, reader, prefix, lost] of ways) {
        const read = () =>
          reader
            .resolve(`${prefix}-${count}`, { healthy: false })
            .map((one) => fieldsOf(one, lost));
        await expect
          .poll(read, { message: name, timeout: 20_000 })
          .toEqual([fieldsOf(instance!, lost)]);
      }
      if (gossip.resolve(`copied-${count}`).length === 0 || instance?.status !== 'passing') return;
      const records = await resolver.resolveSrv(`copied-${count}.service.folkmoot`);
      expect(records).toMatchObject([{ port: input.port, weight: input.weight }]);
    });
    try {
      await fc.assert(property, { numRuns: 12, endOnFailure: true, seed: seedOr(1) });
    } finally {
      stop$.next();
      await Promise.all(mirrors);
    }
  },
);
