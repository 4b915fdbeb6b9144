/** How thousands of groups fit into a claim. */

import { expect, it } from 'vitest';

import { encodeGroups } from '../../../../src/registry/partitions/claim.ts';
import { GroupPages } from '../../../../src/registry/partitions/group-pages.ts';
import { Time } from './world.ts';

const groupsOf = (count: number) =>
  Array.from({ length: count }, (_, one) => [one, [`m${one % 5}`, `m${(one + 1) % 5}`]] as const);

it('a few groups are named at once, without checksums', () => {
  const { groups, checksums } = new GroupPages(new Time(), () => {}).claimOf(groupsOf(64), () => 1);
  expect([[...groups.values()].flatMap((set) => [...set]).length, checksums.size]).toEqual([
    128, 0,
  ]);
});

it('groups that never resume take turns with the others', async () => {
  const [time, all, named] = [new Time(), groupsOf(4_096), new Set<number>()];
  const publish = (): void => {
    const { groups, checksums } = pages.claimOf(all, () => 1);
    expect(encodeGroups(groups).length).toBeLessThanOrEqual(1_000);
    expect(checksums.size).toBe(5);
    for (const set of groups.values()) for (const partition of set) named.add(partition);
  };
  const pages: GroupPages = new GroupPages(time, publish);
  publish();
  expect(named.size).toBeLessThan(all.length);
  await time.run(60_000);
  expect(named.size).toBe(all.length);
});
