import { expect, it } from 'vitest';

import { Departures } from '../../../src/clients/departures.ts';
import { FakeNode } from '../registry/fake-node.ts';

it('an address is there until its last instance has moved or gone', async () => {
  const node = new FakeNode();
  const seen: string[] = [];
  const departures = new Departures(await node.open(), (_, addresses) => {
    seen.push([80, 81].filter((port) => addresses.has(`10.0.0.9:${port}`)).join());
  });
  for (const name of ['a', 'b']) {
    node.setMember(name, 'alive');
    node.offer(name, 'web', { port: 80 });
  }
  departures.follow('web');
  node.offer('a', 'web', { port: 81 });
  node.setMember('b', 'suspect');
  node.setMember('b', 'failed');
  node.withdraw('a', 'web');
  expect(seen).toEqual(['80', '80,81', '80,81', '81', '']);
});
