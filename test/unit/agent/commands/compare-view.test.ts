import { expect, it } from 'vitest';

import { compareText } from '../../../../src/agent/commands/compare-view.ts';
import type { LastingDifference } from '../../../../src/backends/mirror/ledger.ts';

const names = { from: 'gossip', to: 'consul://' };
const report = {
  instances: { from: 3, to: 3 },
  outdated: { from: '', to: '' },
  isSettled: true,
};

it('folkmoot compare shows each difference in a line, with how long it has lasted', () => {
  const place = { service: 'api', address: '::1', since: 1_000, fields: {} };
  const fields = { tags: { from: ['v1'], to: [] }, status: { from: 'passing', to: 'critical' } };
  const differences: readonly LastingDifference[] = [
    { ...place, port: 80, kind: 'missing' },
    { ...place, port: 81, kind: 'extra', address: 'evil\u001b[2J' },
    { ...place, port: 82, kind: 'differs', fields },
  ];
  expect(compareText({ ...report, differences }, names, 63_500).split('\n')).toEqual([
    'Service  Address   For   Difference',
    'api      [::1]:80  1m2s  only in gossip',
    'api      evil:81   1m2s  only in consul://',
    'api      [::1]:82  1m2s  tags: ["v1"] / []; status: passing / critical',
  ]);
});

it('folkmoot compare says how much it has compared when all agree', () => {
  const text = compareText({ ...report, differences: [] }, names, 0);
  expect(text).toBe('gossip and consul:// agree: 3 instances.');
  const nothing = { ...report, instances: { from: 0, to: 0 }, differences: [] };
  expect(compareText(nothing, names, 0)).toContain('Neither gossip nor consul:// has any');
});
