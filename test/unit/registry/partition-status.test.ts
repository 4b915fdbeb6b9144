/** The status of partitions, from claims that a healthy cluster does not publish. */

import { expect, it } from 'vitest';

import { partitionsMetaKey } from '../../../src/model/partitions-meta.ts';
import type { ServiceInstance } from '../../../src/registry/api.ts';
import { authorOf } from '../../../src/registry/partitions/peers.ts';
import { statusOfInstances } from '../../../src/registry/partitions/status.ts';

/** An instance that holds partition 0. `layout` is `count.copies`. */
function holder(node: string, layout: string, { id = 'log', hasAuthor = true } = {}) {
  const health = { mode: 'serving', status: 'passing', nodeStatus: 'alive' };
  const plain = {
    service: 'log',
    node,
    id,
    address: node,
    port: 80,
    meta: {},
    ...health,
  } as ServiceInstance;
  const author = hasAuthor ? `.i${authorOf(plain).join('-')}` : '';
  return { ...plain, meta: { [partitionsMetaKey]: `${layout}.gA.g${author}` } };
}

it('two holders on one node count as one copy', () => {
  const instances = [holder('a', '1.3'), holder('b', '1.3'), holder('b', '1.3', { id: 'second' })];
  const status = statusOfInstances(instances, false);
  expect(status?.partitions).toMatchObject([
    { holders: ['a', 'b'], conditions: ['under-replicated'] },
  ]);
  expect(status?.servers[0]).toMatchObject({ node: 'a', canStop: false });
});

it.each([
  ['the only server', [holder('a', '8.1', { hasAuthor: false }), holder('b', '1.1')]],
  ['two servers whose copies differ', [holder('a', '8.1'), holder('b', '1.1'), holder('c', '1.2')]],
])('a stray claim does not outvote %s', (_, instances) => {
  expect(statusOfInstances(instances, false)).toMatchObject({ count: 1, ignored: [{ node: 'a' }] });
});
