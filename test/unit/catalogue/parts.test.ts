import { describe, expect, it } from 'vitest';
import {
  BucketDigest,
  bucketCount,
  digestBytes,
  ownerKey,
} from '../../../src/catalogue/bucket-digest.ts';
import { capabilityOf, capableEpoch } from '../../../src/catalogue/capability.ts';
import { epochMax } from '../../../src/catalogue/order.ts';
import { PendingPushes } from '../../../src/catalogue/pending-pushes.ts';
import { TokenBucket } from '../../../src/utils/token-bucket.ts';

describe('the capability tag', () => {
  const read = (value: string): number | undefined => capableEpoch(new Map([['rg', value]]));

  it('contains the epoch, which is read back unchanged', () => {
    expect(read(capabilityOf(1_763_000_000_000))).toBe(1_763_000_000_000);
    expect(read(capabilityOf(0))).toBe(0);
    expect(read(capabilityOf(epochMax))).toBe(epochMax);
  });

  it('is understood if it lists the version of this node', () => {
    expect(read('1-3:a')).toBe(10);
    expect(read('0-1:a')).toBe(10);
    expect(read('2:a')).toBeUndefined();
    expect(read('2-9:a')).toBeUndefined();
  });

  it('is ignored if it has any other form', () => {
    for (const value of ['', '1', '1:', ':a', '1:A', '1:-1', '1: a', '1:zzzzzzzzzzz', 'x1:a']) {
      expect(read(value), value).toBeUndefined();
    }
    expect(capableEpoch(new Map())).toBeUndefined();
  });
});

describe('the digest', () => {
  const place = (epoch: number, version: number) => ({ epoch, version });

  it('does not depend on the order of changes, nor on owners without changes', () => {
    const [one, other, none] = [new BucketDigest(), new BucketDigest(), new BucketDigest()];
    const names = Array.from({ length: 200 }, (_, index) => `node-${index}`);
    for (const name of names) one.toggle(ownerKey(name), place(5, 3));
    for (const name of names.toReversed()) {
      other.toggle(ownerKey(name), place(5, 2));
      other.toggle(ownerKey(name), place(5, 2));
      other.toggle(ownerKey(name), place(5, 3));
    }
    none.toggle(ownerKey('n'), place(7, 0));
    expect(one.toBytes()).toEqual(other.toBytes());
    expect(none.toBytes()).toEqual(new Uint8Array(digestBytes));
    expect(one.differing(other.toBytes()).size).toBe(0);
    expect(one.differing(none.toBytes()).size).toBe(bucketCount);
  });

  it('differs only in the bucket of the owner whose version differs', () => {
    const key = ownerKey('somebody');
    const digest = new BucketDigest();
    digest.toggle(ownerKey('another'), place(1, 1));
    const before = digest.toBytes();
    digest.toggle(key, place(2 ** 40, 1));
    expect([...digest.differing(before)]).toEqual([key.bucket]);
    const after = digest.toBytes();
    digest.toggle(key, place(2 ** 40, 1));
    digest.toggle(key, place(2 ** 41, 1));
    expect([...digest.differing(after)]).toEqual([key.bucket]);
  });

  it('spreads owners over all buckets', () => {
    const buckets = Array.from({ length: 1_000 }, (_, index) => ownerKey(`n${index}`).bucket);
    const counts = Array.from({ length: bucketCount }, (_, bucket) => {
      return buckets.filter((each) => each === bucket).length;
    });
    expect(Math.min(...counts)).toBeGreaterThan(30);
    expect(Math.max(...counts)).toBeLessThan(100);
  });
});

describe('a budget', () => {
  it('refills over time up to its burst, and can be overdrawn by the cost of one item', () => {
    const budget = new TokenBucket({ perSecond: 100, burst: 50 }, 0);
    expect(budget.available(0)).toBe(50);
    budget.spend(60, 0);
    expect(budget.available(0)).toBe(-10);
    expect(budget.waitMs(1, 0)).toBeCloseTo(110);
    expect(budget.available(200)).toBeCloseTo(10);
    expect(budget.available(100_000)).toBe(50);
    expect(budget.waitMs(1_000, 100_000)).toBe(0);
  });

  it('is not reduced by a clock that stops or goes backwards', () => {
    const budget = new TokenBucket({ perSecond: 100, burst: 50 }, 1_000);
    budget.spend(50, 1_000);
    expect(budget.available(500)).toBe(0);
    expect(budget.available(1_100)).toBeCloseTo(10);
  });

  it('is never further in debt than its burst', () => {
    const budget = new TokenBucket({ perSecond: 100, burst: 50 }, 0);
    budget.spend(1e9, 0);
    expect(budget.available(0)).toBe(-50);
  });
});

describe('pending pushes', () => {
  it('reach back to the oldest change that was not sent often enough', () => {
    const pushes = new PendingPushes();
    pushes.add('o', 4);
    pushes.sent('o', 2);
    pushes.add('o', 5);
    expect(pushes.get('o')).toMatchObject({ from: 4, transmits: 0 });
    pushes.sent('o', 2);
    expect(pushes.get('o')).toMatchObject({ from: 5, transmits: 1 });
    expect(pushes.isSpreading('o', 5)).toBe(false);
    expect(pushes.isSpreading('o', 6)).toBe(true);
    pushes.sent('o', 2);
    expect(pushes.size).toBe(0);
  });

  it('begin anew with a complete state', () => {
    const pushes = new PendingPushes();
    pushes.add('o', 4);
    pushes.add('o', 0);
    expect(pushes.get('o')).toMatchObject({ from: 0, transmits: 0 });
    pushes.sent('o', 1);
    expect(pushes.size).toBe(0);
  });

  it('are ordered by the fewest transmissions, and then by the newest', () => {
    const pushes = new PendingPushes();
    for (const owner of ['a', 'b', 'c']) pushes.add(owner, 1);
    pushes.sent('c', 5);
    expect(pushes.inOrder().map(({ owner }) => owner)).toEqual(['b', 'a', 'c']);
  });

  it.each([
    { queued: 30, from: 31 },
    { queued: 31, from: 32 },
    { queued: 32, from: 32 },
    { queued: 100, from: 32 },
  ])(
    'share one counter from the 32nd change on: after $queued changes, the next is sent from version $from',
    ({ queued, from }) => {
      const pushes = new PendingPushes();
      for (let version = 1; version <= queued; version += 1) pushes.add('o', version);
      pushes.sent('o', 2);
      pushes.add('o', queued + 1);
      pushes.sent('o', 2);
      expect(pushes.get('o')?.from).toBe(from);
    },
  );

  it('track a limited number of changes separately, and still send each change often enough', () => {
    const pushes = new PendingPushes();
    for (let from = 1; from <= 100; from += 1) pushes.add('o', from);
    pushes.sent('o', 2);
    pushes.add('o', 101);
    pushes.sent('o', 2);
    expect(pushes.isSpreading('o', 102)).toBe(true);
    pushes.sent('o', 2);
    expect(pushes.size).toBe(0);
  });
});
