import { expect, it } from 'vitest';

import { flappingMembers } from '../../../../src/diagnostics/metrics/flapping.ts';

it('a member flaps from its third failure on, until it has left or is removed', () => {
  const statuses = { twice: 'alive', thrice: 'alive', down: 'failed', retired: 'left' };
  const members = Object.entries(statuses).map(([name, status]) => ({ name, status }));
  const often = ['thrice', 'down', 'retired', 'pruned'];
  const failuresWithin = () => ['twice', 'twice', ...often, ...often, ...often];
  expect(flappingMembers({ members, failuresWithin } as never)).toEqual([{ labels: [], value: 2 }]);
});
