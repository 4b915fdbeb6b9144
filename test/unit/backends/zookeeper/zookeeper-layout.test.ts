import { expect, it } from 'vitest';

import { readEntry } from '../../../../src/backends/zookeeper/zookeeper-layout.ts';

it.each([
  ['OUT_OF_SERVICE', 'maintenance'],
  ['DOWN', 'maintenance'],
  ['UP', 'serving'],
  ['up', 'serving'],
  [' ', 'serving'],
  [null, 'serving'],
  [undefined, 'serving'],
])('an instance of Spring with the status %j has the mode %s', (status, mode) => {
  const payload = { metadata: { instance_status: status } };
  const data = JSON.stringify({ name: 'shop', id: '1', address: '10.0.0.1', port: 80, payload });
  const paths = { services: '/full', curator: '/services' };
  expect(readEntry(paths, '/services/shop/1', data, 1)?.record.mode).toBe(mode);
});
