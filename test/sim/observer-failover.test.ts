/** What an observer emits when it fails over to another member. */

import { expect, it } from 'vitest';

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
