/** What an observer emits when it fails over to another member, or when its member restarts. */

import { describe, expect, it } from 'vitest';

import { createObserver } from '../../src/observer/index.ts';
import { serveRpc } from '../../src/ports/rpc/index.ts';
import { startCluster } from '../../src/testing/index.ts';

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
