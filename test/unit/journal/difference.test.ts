import { describe, expect, it } from 'vitest';
import { factsBetween } from '../../../src/journal/difference.ts';
import type { Fact } from '../../../src/model/members/fact.ts';
import { arrival, claim, fact, fold } from '../../support/engine/facts.ts';

const failed = [
  fact({ kind: 'node-failed', at: 5, incarnation: 1, from: 'db' }),
  fact({ kind: 'member-failed', at: 5 }),
];
const left = [
  fact({ kind: 'member-leaving', at: 5, statusTime: 4 }),
  fact({ kind: 'node-left', at: 5, incarnation: 1 }),
  fact({ kind: 'member-left', at: 5, statusTime: 4, forced: false }),
];
const forced = fact({ kind: 'member-left', at: 6, statusTime: 4, forced: true });
const forgotten = fact({ kind: 'node-forgotten', at: 7 });
const back = [
  fact({ kind: 'node-joined', at: 8, ...claim(2, 'db') }),
  fact({ kind: 'member-joined', at: 8, memberState: 'alive', statusTime: 0 }),
];

/**
 * The facts that are reconstructed from a checkpoint after `missed` was lost. Facts without a known time get the time
 * 99.
 */
function catchUp(seen: readonly Fact[], missed: readonly Fact[]): readonly Fact[] {
  const now = fold(...seen, ...missed).values();
  return factsBetween(fold(...seen), [...now], 99);
}

function kinds(facts: readonly Fact[]): readonly string[] {
  return facts.map(({ kind }) => kind);
}

describe('after a gap', () => {
  it('a new member is reported as joined', () => {
    expect(kinds(catchUp([], arrival()))).toEqual(['node-joined', 'member-joined']);
  });

  it('each fact has the cause checkpoint', () => {
    const causes = catchUp([], [...arrival(), ...failed]).map(({ cause }) => cause);
    expect(causes).toEqual(Array.from({ length: 4 }, () => ({ kind: 'checkpoint' })));
  });

  it('a member that joined and failed is reported with both changes and their times', () => {
    const facts = catchUp([], [...arrival(), ...failed]);
    expect(kinds(facts)).toEqual(['node-joined', 'member-joined', 'node-failed', 'member-failed']);
    expect(facts.at(-1)).toMatchObject({ at: 5 });
  });

  it('a failure is reported with its time', () => {
    expect(catchUp(arrival(), failed)).toMatchObject([
      { kind: 'node-failed', at: 5, incarnation: 1, from: '' },
      { kind: 'member-failed', at: 5 },
    ]);
  });

  it('a leave is reported as a leave', () => {
    expect(catchUp(arrival(), left)).toMatchObject([
      { kind: 'node-left', at: 5 },
      { kind: 'member-left', at: 5, statusTime: 4, forced: false },
    ]);
  });

  it('a failed member that was forced to leave is not reported as returned first', () => {
    expect(catchUp([...arrival(), ...failed], [forced])).toMatchObject([
      { kind: 'member-left', forced: true, statusTime: 4 },
    ]);
  });

  it('a member that failed twice is reported as returned in between', () => {
    const again = failed.map((each) => ({ ...each, at: 9 }));
    expect(kinds(catchUp([...arrival(), ...failed], [...back, ...again]))).toEqual([
      'node-joined',
      'member-joined',
      'node-failed',
      'member-failed',
    ]);
  });

  it('a member that failed and was forgotten by SWIM has failed all the same', () => {
    expect(kinds(catchUp(arrival(), [...failed, forgotten]))).toEqual([
      'node-failed',
      'member-failed',
      'node-forgotten',
    ]);
    expect(kinds(catchUp(arrival(), [...left, forgotten]))).toEqual([
      'node-left',
      'member-left',
      'node-forgotten',
    ]);
    expect(kinds(catchUp([...arrival(), ...failed], [forgotten]))).toEqual(['node-forgotten']);
  });

  it('a member that is back with other tags is reported as joined, and not as updated', () => {
    expect(kinds(catchUp([...arrival(), ...failed], back))).toEqual([
      'node-joined',
      'member-joined',
    ]);
  });

  it('changed tags are reported with the previous tags', () => {
    const facts = catchUp(arrival(), [fact({ kind: 'node-refreshed', at: 3, ...claim(2, 'db') })]);
    expect(facts).toMatchObject([
      { kind: 'node-refreshed', at: 99, incarnation: 2 },
      { kind: 'member-updated', at: 99, previousTags: new Map([['role', 'web']]) },
    ]);
  });

  it('a suspicion is reported, and so is its end', () => {
    const suspected = fact({ kind: 'node-suspected', at: 3, incarnation: 1, from: 'db' });
    const refuted = fact({ kind: 'node-refuted', at: 4, ...claim(2) });
    expect(catchUp(arrival(), [suspected])).toMatchObject([{ kind: 'node-suspected', at: 3 }]);
    expect(kinds(catchUp([...arrival(), suspected], [refuted]))).toEqual(['node-refuted']);
  });

  it('a suspicion refuted and raised again is reported as both', () => {
    const suspected = fact({ kind: 'node-suspected', at: 3, incarnation: 1, from: 'db' });
    const refuted = fact({ kind: 'node-refuted', at: 4, ...claim(2) });
    const again = fact({ kind: 'node-suspected', at: 5, incarnation: 2, from: 'db' });
    expect(kinds(catchUp([...arrival(), suspected], [refuted, again]))).toEqual([
      'node-refuted',
      'node-suspected',
    ]);
  });

  it('an announced leave is reported, and so is its withdrawal', () => {
    const leaving = fact({ kind: 'member-leaving', at: 3, statusTime: 4 });
    const stayed = fact({ kind: 'member-stayed', at: 4, statusTime: 5 });
    expect(kinds(catchUp(arrival(), [leaving]))).toEqual(['member-leaving']);
    expect(kinds(catchUp([...arrival(), leaving], [stayed]))).toEqual(['member-stayed']);
    expect(kinds(catchUp(arrival(), [leaving, stayed]))).toEqual(['member-time-advanced']);
  });

  it('a reaped member is reported with the likely reason', () => {
    const gone = (facts: readonly Fact[]): readonly Fact[] => factsBetween(fold(...facts), [], 99);
    expect(gone([...arrival(), ...failed])).toMatchObject([
      { kind: 'member-reaped', at: 99, reason: 'failed-timeout' },
      { kind: 'node-forgotten' },
    ]);
    expect(gone([...arrival(), ...left, forgotten])).toMatchObject([
      { kind: 'member-reaped', reason: 'tombstone-timeout' },
    ]);
    expect(gone(arrival())).toMatchObject([
      { kind: 'node-left' },
      { kind: 'member-left' },
      { kind: 'member-reaped', reason: 'prune' },
      { kind: 'node-forgotten' },
    ]);
  });

  it('a pruned member has left first, also if SWIM still knows it', () => {
    const pruned = fact({ kind: 'member-reaped', at: 7, reason: 'prune' });
    expect(kinds(catchUp(arrival(), [...failed, forced, pruned]))).toEqual([
      'node-failed',
      'member-left',
      'member-reaped',
    ]);
  });

  it('a member at another address has departed from the old one, and joined again', () => {
    const address = { ip: '10.9.9.9', port: 7946 };
    const moved = [fact({ kind: 'node-joined', at: 8, ...claim(2), address }), ...back.slice(1)];
    const joined = ['node-joined', 'member-joined'];
    expect(kinds(catchUp(arrival(), [...failed, ...moved]))).toEqual([...kinds(failed), ...joined]);
    expect(
      kinds(catchUp([...arrival(), ...left.slice(0, 1)], [...left.slice(1), ...moved])),
    ).toEqual(['node-left', 'member-left', ...joined]);
  });

  it('nothing is reported for a member that did not change', () => {
    expect(catchUp([...arrival(), ...failed], [])).toEqual([]);
  });
});
