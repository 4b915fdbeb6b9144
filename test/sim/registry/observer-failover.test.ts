/** What an observer emits when it fails over to another member, or when its member restarts. */

import { describe, expect, it } from 'vitest';

import { createObserver } from '../../../src/observer/index.ts';
import { serveRpc } from '../../../src/ports/rpc/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

it('an observer that changes its source reports no join of a member that is still gone', async () => {
  const cluster = await startCluster({ nodes: ['first', 'second', 'dead'] }, (node) =>
    serveRpc(node, { listen: `${node.local.ip}:7373`, allowUnauthenticated: true }),
  );
  cluster.faults.jumpClock('second', 50);
  cluster.crash('dead');
  await cluster.run(2_000);
  const address = ['first', 'second'].map((name) => cluster.node(name).local.ip);
  const told: string[] = [];
  let source: string | undefined;
  const observer = await cluster.call('second', () => createObserver({ address, logger: false }));
  observer.member$.subscribe(({ kind }) => told.push(kind));
  observer.source$.subscribe((name) => (source = name));

  await cluster.call('first', (port) => port.close());
  await cluster.until(() => source === 'second');

  expect(observer.members.get('dead')?.status).toBe('failed');
  expect(told).toEqual([]);
});

describe('an observer whose member restarts and knows nobody', () => {
  /** Only `first` has no seeds. The observer runs beside the cluster. */
  async function restartFirst(seed: number, othersSeeds: readonly string[]) {
    const node = (name: string) => ({
      seeds: name === 'second' || name === 'third' ? othersSeeds : [],
    });
    const cluster = await startCluster(
      { nodes: ['first', 'second', 'third', 'watcher'], join: false, seed, node },
      (own) => serveRpc(own, { listen: `${own.local.ip}:7373`, allowUnauthenticated: true }),
    );
    await cluster.call('first', (_, own) => own.join(['second', 'third']));
    await cluster.run(300_000);
    const address = cluster.node('first').local.ip;
    const observer = await cluster.call('watcher', () =>
      createObserver({ address, logger: false }),
    );
    const gone: string[] = [];
    observer.member$.subscribe(({ kind, members }) => {
      if (kind === 'member-join' || kind === 'member-update') return;
      gone.push(...members.map(({ name }) => name).filter((name) => name !== 'first'));
    });
    let source: string | undefined;
    observer.source$.subscribe((name) => (source = name));
    await cluster.stop('first');
    cluster.restart('first');
    return { cluster, observer, gone, source: () => source };
  }

  it.each([1, 2, 3, 4])(
    'reports nobody as gone until the others find it (seed %i)',
    async (seed) => {
      const { cluster, observer, gone, source } = await restartFirst(seed, ['first']);
      await cluster.run(120_000);
      expect([source(), observer.members.get('first')?.status, gone]).toEqual([
        'first',
        'alive',
        [],
      ]);
    },
  );

  it('believes it in the end', async () => {
    const { cluster, gone, source } = await restartFirst(1, []);
    await cluster.run(75_000);
    expect([source(), gone]).toEqual([undefined, []]);
    await cluster.run(25_000);
    expect([source(), new Set(gone)]).toEqual(['first', new Set(['second', 'third'])]);
  });
});

it('an observer follows its restarted member at once, and holds only the members that ran', async () => {
  let starts = 0;
  const cluster = await startCluster(
    { nodes: ['first', 'running', 'left', 'failed', 'watcher'], join: false },
    async (own) => {
      const registry = await createRegistry(own);
      const service = own.name === 'first' ? `start-${(starts += 1)}` : own.name;
      await registry.register({ service, port: 80 });
      await serveRpc(own, { listen: `${own.local.ip}:7373`, allowUnauthenticated: true });
      return registry;
    },
  );
  await cluster.call('first', (_, own) => own.join(['running', 'left', 'failed']));
  await cluster.run(10_000);
  const address = cluster.node('first').local.ip;
  const observer = await cluster.call('watcher', () => createObserver({ address, logger: false }));
  const members = () => [...observer.members.values()].map((one) => `${one.name} ${one.status}`);
  const offered = () =>
    ['start-1', 'start-2', 'later', 'running', 'left', 'failed'].filter(
      (service) => observer.registry.resolve(service).length > 0,
    );
  await cluster.stop('left');
  cluster.crash('failed');
  await cluster.until(() => observer.members.get('failed')?.status === 'failed');
  await cluster.stop('first');
  cluster.crash('running');
  cluster.restart('first');

  await cluster.run(5_000);
  expect(members().sort()).toEqual(['first alive', 'running alive']);
  expect(offered()).toEqual(['start-2', 'running']);

  await cluster.run(30_000);
  await cluster.call('first', (registry) => registry.register({ service: 'later', port: 81 }));
  await cluster.run(1_000);
  expect(offered()).toEqual(['start-2', 'later', 'running']);

  await cluster.run(60_000);
  expect([members(), offered()]).toEqual([['first alive'], ['start-2', 'later']]);
});
