import { expect, it } from 'vitest';

import { conditionOf, problemOf } from '../../../../src/model/services/service-summary.ts';

const healthy = { node: 'a', nodeStatus: 'alive', mode: 'serving', checks: [] } as const;
const slow = { name: 'http', status: 'warning' } as const;
const broken = { name: 'queue', status: 'critical' } as const;
const mildestFirst = [
  { ...healthy, node: 'a', mode: 'draining' },
  { ...healthy, node: 'b', mode: 'maintenance', checks: [broken] },
  { ...healthy, node: 'c', nodeStatus: 'suspect' },
  { ...healthy, node: 'd', checks: [slow] },
  { ...healthy, node: 'e', checks: [broken] },
  { ...healthy, node: 'f', nodeHealth: 'critical' },
  { ...healthy, node: 'g', nodeStatus: 'failed', mode: 'maintenance' },
] as const;

it.each([
  [3, 'c: node suspect; a: draining; 1 more'],
  [4, 'd: http warning; c: node suspect; 2 more'],
  [5, 'e: queue critical; d: http warning; 3 more'],
  [6, 'e: queue critical; f: node check critical; 4 more'],
  [7, 'g: node failed; e: queue critical; 5 more'],
])('the line of a service names the worst two of %i problems', (count, text) => {
  expect(conditionOf('web', mildestFirst.slice(0, count), 0).trouble).toBe(text);
});

it('the problem of an instance begins with its critical checks, and with those of its node', () => {
  expect(problemOf({ ...healthy, checks: [slow, broken], nodeHealth: 'critical' })).toBe(
    'queue critical, node check critical, http warning',
  );
});
