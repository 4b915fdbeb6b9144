import { expect, it } from 'vitest';

import { Departures } from '../../../../src/clients/liveness/departures.ts';
import type { ServiceInstance } from '../../../../src/registry/api.ts';
import { FakeNode } from '../../../support/fakes/fake-node.ts';

it('an address stays listed until its last instance has moved or gone', async () => {
  const node = new FakeNode();
  const registry = await node.open();
  const seen: number[] = [];
  const departures: Departures<{ instance: ServiceInstance }> = new Departures(
    registry,
    (connection) => {
      seen.push(connection.instance.port);
      departures.delete(connection);
    },
  );
  const connect = (): void => {
    for (const instance of registry.resolve('web')) departures.add({ instance });
  };
  for (const name of ['a', 'b']) {
    node.setMember(name, 'alive');
    node.offer(name, 'web', { port: 80 });
  }
  connect();
  node.offer('a', 'web', { port: 81 });
  node.setMember('b', 'suspect');
  expect(seen).toEqual([]);
  node.setMember('b', 'failed');
  expect(seen).toEqual([80, 80]);
  connect();
  node.withdraw('a', 'web');
  expect(seen).toEqual([80, 80, 81]);
});

it('connections to a shared port are given up when one of its workers drains', async () => {
  const node = new FakeNode();
  const registry = await node.open();
  const seen: string[] = [];
  const departures = new Departures(registry, ({ instance }) => seen.push(instance.node));
  for (const name of ['staying', 'stopping']) {
    node.setMember(name, 'alive');
    node.offer(name, 'web', { port: 80 });
  }
  const staying = registry.resolve('web').find((instance) => instance.node === 'staying')!;
  departures.add({ instance: staying });
  node.offer('stopping', 'web', { port: 80, tags: ['v2'] });
  expect(seen).toEqual([]);
  node.offer('stopping', 'web', { port: 80, mode: 'draining' });
  expect(seen).toEqual(['staying']);
});
