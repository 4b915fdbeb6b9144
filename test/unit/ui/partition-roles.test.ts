import { expect, it } from 'vitest';

import type { PartitionReport } from '../../../src/model/services/partition-status.ts';
import { roleOf } from '../../../ui/partition-roles.ts';

it.each([
  ['a copy that waits for the other disks', ['no-holder'], ['a'], 'stored'],
  ['a copy that is being synced', ['under-replicated', 'moving'], ['a'], 'arriving'],
  ['a server that waits without a copy', ['no-holder'], [], 'arriving'],
])('the map draws %s', (_, conditions, stored, role) => {
  const report = { conditions, stored, arriving: ['a'], failing: [], leaving: [], holders: [] };
  expect(roleOf('a', report as unknown as PartitionReport)).toBe(role);
});
