/** What a program sees when a zone is lost or cut off: the lists follow the verdicts, and a freeze does no harm. */

import { once } from 'node:events';
import { createServer, get } from 'node:http';
import { describe, expect, it } from 'vitest';

import { RegistryAgent } from '../../../src/clients/http/index.ts';
import { createSocket } from '../../../src/clients/net/index.ts';
import { registryDispatcher } from '../../../src/clients/undici/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import type { Partitions, RegistryOptions } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

const origin = 'http://web.service.folkmoot';
const sum = (counts: readonly number[]): number => counts.reduce((a, b) => a + b, 0);

async function fleet(nodes: number, seed: number, options: RegistryOptions = {}) {
  const cluster = await startCluster({ nodes, seed }, async (node) => {
    const registry = await createRegistry(node, options);
    await registry.serve('web', createServer((_, response) => response.end()).listen(80));
    const seen = { aborts: 0, removals: 0, freezes: 0 };
    registry.follow('web', (_, signal) => {
      signal.addEventListener('abort', () => (seen.aborts += 1));
    });
    registry.watch('web').subscribe(({ removed }) => (seen.removals += removed.length));
    registry.freeze$.subscribe(({ isFrozen }) => (seen.freezes += Number(isFrozen)));
    return { registry, seen };
  });
  await cluster.run(5_000);
  return {
    cluster,
    app: (name: string) => cluster.apps.get(name)!,
    lose: (names: readonly string[]): void => {
      for (const name of names) cluster.crash(name, { host: true });
    },
    untilFailed: async (survivors: readonly string[], lost: readonly string[]): Promise<void> => {
      const statuses = () =>
        survivors.flatMap((one) => lost.map((name) => cluster.node(one).members.get(name)?.status));
      await cluster.until(() => statuses().every((status) => status === 'failed'));
    },
  };
}

describe('a node that reaches half of the cluster', () => {
  it.each([1, 2, 3])('drops a lost zone at its verdicts (seed %i)', async (seed) => {
    const { cluster, app, lose, untilFailed } = await fleet(9, seed);
    const [survivors, lost] = [cluster.names.slice(0, 6), cluster.names.slice(6)];
    lose(lost);
    await untilFailed(survivors, lost);
    await cluster.run(100);
    for (const { registry, seen } of survivors.map(app)) {
      expect(
        registry
          .resolve('web')
          .map(({ node }) => node)
          .toSorted(),
      ).toEqual(survivors);
      expect(seen).toEqual({ aborts: 3, removals: 3, freezes: 0 });
    }
  });

  it('keeps a lost zone for 10 s more with a `freezeShare` of 0.3', async () => {
    const { cluster, app, lose, untilFailed } = await fleet(9, 1, { freezeShare: 0.3 });
    lose(cluster.names.slice(6));
    await untilFailed(['n1'], cluster.names.slice(6));
    await cluster.run(9_000);
    expect(app('n1').registry.resolve('web')).toHaveLength(9);
    await cluster.run(1_100);
    expect(app('n1').registry.resolve('web')).toHaveLength(6);
  });

  it.each([
    { nodes: 9, cut: 3, listed: [9, 9, 9, 6, 6, 6, 6, 6, 6] },
    { nodes: 6, cut: 3, listed: [3, 3, 3, 3, 3, 3] },
  ])('does not freeze when $cut of $nodes are cut off', async ({ nodes, cut, listed }) => {
    const { cluster, app, untilFailed } = await fleet(nodes, 1);
    const [near, far] = [cluster.names.slice(0, cut), cluster.names.slice(cut)];
    cluster.faults.isolate(near);
    await untilFailed(near, far);
    await untilFailed(far, near);
    expect(cluster.names.map((name) => app(name).registry.resolve('web').length)).toEqual(listed);
  });
});

describe('a freeze', () => {
  it.each([1, 2, 3])('keeps every instance while a cut heals (seed %i)', async (seed) => {
    const { cluster, app } = await fleet(12, seed, { freezeShare: 0.3 });
    const apps = cluster.names.map(app);
    cluster.faults.isolate(cluster.names.slice(0, 4));
    await cluster.run(12_000);
    expect(apps.filter(({ registry }) => registry.freeze.isFrozen)).toHaveLength(12);
    cluster.faults.heal();
    await cluster.run(2_000);
    expect(apps.filter(({ registry }) => registry.freeze.isFrozen)).toEqual([]);
    await cluster.run(13_000);
    expect(sum(apps.map(({ seen }) => seen.aborts + seen.removals))).toBe(0);
  });

  it('keeps a member that has died during the cut only until its timeout', async () => {
    const { cluster, app, lose } = await fleet(9, 1);
    cluster.faults.isolate(cluster.names.slice(0, 3));
    await cluster.run(12_000);
    lose(['n9']);
    cluster.faults.heal();
    await cluster.run(2_000);
    expect(app('n1').registry.freeze).toMatchObject({ isFrozen: true, members: ['n9'] });
    await cluster.run(8_000);
    expect(app('n1').registry.freeze).toEqual({ isFrozen: false });
    expect(app('n1').registry.resolve('web')).toHaveLength(8);
  });

  it('lets a client probe a failed member for as long as it keeps that member', async () => {
    const { cluster, app, lose, untilFailed } = await fleet(9, 1);
    const isSilent = () =>
      cluster.call('n1', ({ registry }) => registry.reachability!.isSilent('n9'));
    lose(cluster.names.slice(3));
    await untilFailed(['n1'], cluster.names.slice(3));
    expect(await isSilent()).toBe(true);
    await cluster.until(() => !app('n1').registry.freeze.isFrozen);
    expect(await isSilent()).toBe(false);
  });
});

type Reader = Partitions['routing'];

function viaUndici(reader: Reader) {
  const dispatcher = registryDispatcher(reader, { rendezvousKey: { header: 'key' } });
  return async (count: number) => {
    const headers = { key: `user-${count}` };
    const { body } = await dispatcher.request({ origin, path: '/', method: 'GET', headers });
    await body.text();
  };
}

/** An agent has one key. Each of these must notice the loss by itself, so they are few. */
function viaAgents(reader: Reader) {
  const agents = ['a', 'b', 'c', 'd', 'e', 'f'].map(
    (rendezvousKey) => new RegistryAgent(reader, { rendezvousKey }),
  );
  return async (count: number) => {
    const [response] = await once(get(origin, { agent: agents[count % 6] }), 'response');
    await once(response.resume(), 'end');
  };
}

function viaSocket(reader: Reader) {
  return async (count: number) => {
    const socket = createSocket(reader, 'web', { rendezvousKey: `user-${count}` }).connect();
    await once(socket, 'connect');
    socket.destroy();
  };
}

describe.each([
  { routes: 'the registry', freezeShare: 0.3, isPartitioned: false },
  { routes: 'partitions', freezeShare: 0.3, isPartitioned: true },
  { routes: 'partitions', freezeShare: 0.5, isPartitioned: true },
])('keyed calls through $routes, at a `freezeShare` of $freezeShare,', (scenario) => {
  it.each([
    ['undici', viaUndici],
    ['node:http', viaAgents],
    ['a socket', viaSocket],
  ])('do not return to a lost zone (%s)', async (_client, clientOf) => {
    const nodes = ['a1', 'a2', 'a3', 'b1', 'b2', 'b3', 'c1', 'c2', 'c3'];
    const cluster = await startCluster({ nodes, seed: 1 }, async (node) => {
      const { freezeShare, isPartitioned } = scenario;
      const registry = await createRegistry(node, { zone: node.name[0]!, freezeShare });
      await registry.serve('web', createServer((_, response) => response.end()).listen(80));
      if (!isPartitioned) return registry;
      const partitions = registry.partitions('web', { count: 32, copies: 3 });
      await partitions.own({ acquire() {}, sync: false, release() {} });
      return partitions.routing;
    });
    await cluster.run(5_000);
    const calls: { at: number; ms: number }[] = [];
    await cluster.call('a1', (reader) => {
      const send = clientOf(reader);
      setInterval(() => {
        const call = { at: cluster.now, ms: Infinity };
        const note = () => (call.ms = cluster.now - call.at);
        send(calls.push(call)).then(note, () => undefined);
      }, 100);
    });
    await cluster.run(2_000);
    const lostAt = cluster.now;
    for (const name of nodes.slice(6)) cluster.crash(name, { host: true });
    await cluster.run(22_000);
    const counted = calls.filter(({ at }) => at > lostAt + 3_000 && at <= lostAt + 20_000);
    expect(counted).toHaveLength(170);
    expect(counted.filter(({ ms }) => ms > 100)).toEqual([]);
  });
});
