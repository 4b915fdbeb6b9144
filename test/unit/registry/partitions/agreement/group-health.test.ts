/** From whom a disk acquires, as the registry lists the holders. */

import { describe, expect, it } from 'vitest';

import { unknownRow } from '../../../../../src/registry/partitions/agreement/agreement.ts';
import type { Row } from '../../../../../src/registry/partitions/agreement/agreement.ts';
import { GroupHealth } from '../../../../../src/registry/partitions/agreement/group-health.ts';
import { ballotFor } from '../../../../../src/registry/partitions/agreement/proposals.ts';
import { listed, membersOf } from './listed.ts';

interface Situation {
  /** The listed instances, as for `instancesOf`. */
  readonly see: string;
  readonly group?: string;
  readonly missed?: string;
  /** The disks that have published a lost copy. */
  readonly lost?: string;
}

/** The partition as the disk `self` sees it, after all listed disks have answered. */
function healthFor(self: string, { see, group = 'abc', missed = '', lost = '' }: Situation) {
  const { view, disks } = listed(see);
  const rowOf = (disk: string): Row => {
    const copy = group.includes(disk) ? 'whole' : 'none';
    const row = { ...unknownRow, epoch: 2, group: membersOf(group), missed: membersOf(missed) };
    return { ...row, copy: lost.includes(disk) ? 'lost' : copy };
  };
  const received = new Map(disks.keys().map((disk) => [disk, rowOf(disk)]));
  return new GroupHealth(view, disks, 0, rowOf(self), received);
}

function sourcesOf(self: string, situation: Situation): string {
  const plan = healthFor(self, situation).planFor(`${self}@${self}`, true);
  if (plan?.origin !== 'holders') return plan?.origin ?? 'waits';
  return plan.sources
    .map(({ node }) => node)
    .sort()
    .join('');
}

describe('a new copy', () => {
  it.for<[string, string, Situation]>([
    ['comes from the replicas', 'abc', { see: 'a held, b held, c held, x' }],
    ['comes from no holder outside the group', 'ab', { see: 'a held, b held, d held, x' }],
    [
      'comes from no member that the votes have missed',
      'ab',
      { see: 'a held, b held, c held, x', missed: 'c' },
    ],
    [
      'comes from a critical replica only if no other is left',
      'a',
      { see: 'a held, b held critical, x' },
    ],
    [
      'waits while too few replicas hold the partition for a vote',
      'waits',
      { see: 'a held, b, d held, x' },
    ],
  ])('%s', ([, expected, situation]) => {
    expect(sourcesOf('x', situation)).toBe(expected);
  });
});

describe('a lost copy', () => {
  it.for<[string, string, Situation]>([
    [
      'waits for the next group while enough copies are intact',
      'waits',
      { see: 'a, b held, c held', lost: 'a' },
    ],
    ['is restored from the last intact copy', 'c', { see: 'a, b, c held', lost: 'ab' }],
    ['waits until that copy is held', 'waits', { see: 'a, b, c', lost: 'ab' }],
    [
      'is restored from all intact copies, even a critical one',
      'de',
      { see: 'a, b, c, d held, e held critical', group: 'abcde', lost: 'abc' },
    ],
    [
      'waits until all of them are held',
      'waits',
      { see: 'a, b, c, d held, e', group: 'abcde', lost: 'abc' },
    ],
    [
      'does not wait for a missed member that is away',
      'c',
      { see: 'a, c held', lost: 'a', missed: 'b' },
    ],
    ['is opened from its file if no copy is intact', 'stored', { see: 'a, b, c', lost: 'abc' }],
  ])('%s', ([, expected, situation]) => {
    expect(sourcesOf('a', situation)).toBe(expected);
  });
});

it('the leader removes a missed member, although that still lists its copy', () => {
  const situation = { see: 'a held, b held, c held', missed: 'c' };
  const ballots = ['a', 'b'].flatMap(
    (self) => ballotFor(`${self}@${self}`, healthFor(self, situation)) ?? [],
  );
  expect(ballots).toEqual([{ round: 1, next: ['a@a', 'b@b', 'c@'] }]);
});

it('a vote does not wait for a missed member', () => {
  const health = healthFor('a', { see: 'a held, b held, c held', missed: 'c' });
  expect(membersOf('bc').map((member) => health.isExpected(member))).toEqual([true, false]);
});
