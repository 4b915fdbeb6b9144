/** The calls of `acquire` and `sync` reach `step` as they have happened. */

import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';

import { unknownRow } from '../../../../../src/registry/partitions/agreement/agreement.ts';
import type { Row } from '../../../../../src/registry/partitions/agreement/agreement.ts';
import { DiskGroups } from '../../../../../src/registry/partitions/agreement/disk-groups.ts';
import { Time } from '../../../../support/partitions/partitions-fixture.ts';
import { listed, membersOf } from './listed.ts';

const next = membersOf('abd');
/** The disk d is about to replace c. */
const moving: Row = {
  ...unknownRow,
  epoch: 2,
  group: membersOf('abc'),
  copy: 'whole',
  promised: { round: 1, next },
};

function diskWith(self: string, row: Row) {
  const syncAgain = vi.fn<() => void>();
  const options = {
    count: 1,
    view: {},
    clock: new Time(),
    writer: { change() {} },
    isLocal: () => true,
    wake() {},
    syncAgain,
  };
  const groups = new DiskGroups(options as never, new Map([[0, row]]));
  return {
    groups,
    syncAgain,
    /** Reviews the partition, while all others publish `published`. */
    see: (text: string, published = moving) => {
      const { view, disks } = listed(text, published);
      Object.assign(options.view, view);
      groups.update(`${self}@${self}`, disks);
      return (names: string) => Array.from(names, (name) => disks.get(name)!);
    },
  };
}

describe('a replica', () => {
  const all = 'a held, b held, d held';

  it('votes only after a sync that has reached the whole next group', () => {
    const { groups, see, syncAgain } = diskWith('a', moving);
    const peersOf = see(all);
    groups.syncStarted(0, peersOf('b'));
    groups.synced(0);
    expect([groups.store.rowOf(0).voted, syncAgain.mock.calls.length]).toEqual([undefined, 2]);
    groups.syncStarted(0, peersOf('bd'));
    groups.synced(0);
    expect(groups.store.rowOf(0).voted?.sent).toEqual(next);
  });

  it('lowers its fence while a receiver is unusable, and then needs a new sync', () => {
    const { groups, see } = diskWith('a', moving);
    groups.syncStarted(0, see(all)('bd'));
    see('a held, b held, d held critical');
    expect(groups.store.rowOf(0).isFenced).toBe(false);
    see(all);
    groups.synced(0);
    expect([groups.store.rowOf(0).isFenced, groups.store.rowOf(0).voted]).toEqual([
      true,
      undefined,
    ]);
  });
});

it.each([
  [2, 'whole'],
  [3, 'none'],
])(
  'an acquire that begins in epoch 2 and ends in epoch %i leaves the copy %s',
  async (epoch, copy) => {
    const { groups, see } = diskWith('d', { ...moving, copy: 'none' });
    const others = 'a held, b held, c held, d';
    see(others);
    const acquired = Promise.withResolvers<void>();
    const { signal } = new AbortController();
    void groups.copy(0, { acquire: () => acquired.promise, makeRoom() {}, signal });
    see(others, { ...moving, epoch });
    acquired.resolve();
    await nextTurn();
    see(others, { ...moving, epoch });
    expect(groups.store.rowOf(0)).toMatchObject({ epoch, copy });
  },
);
