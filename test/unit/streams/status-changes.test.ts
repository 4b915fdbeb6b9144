import { describe, expect, it } from 'vitest';
import type { Fact } from '../../../src/model/members/fact.ts';
import { MemberView } from '../../../src/streams/member-view.ts';
import { arrival, claim, fact, fold } from '../../support/engine/facts.ts';

const suspicion = fact({ kind: 'node-suspected', at: 2, incarnation: 1, from: 'db' });
const refutation = fact({ kind: 'node-refuted', at: 3, ...claim(2) });
const failure = [
  fact({ kind: 'node-failed', at: 4, incarnation: 1, from: 'db' }),
  fact({ kind: 'member-failed', at: 4, cause: { kind: 'consequence' } }),
];
const leave = fact({ kind: 'member-leaving', at: 5, statusTime: 7 });
const departure = [
  fact({ kind: 'node-left', at: 6, incarnation: 1 }),
  fact({ kind: 'member-left', at: 6, statusTime: 7, forced: false }),
];

/** The changes that facts are told as, each as `from → to`, by a view that knew `known` before. */
function changesBy(facts: readonly Fact[], known: readonly Fact[] = []): string[] {
  const view = new MemberView();
  view.apply(known);
  const heard: string[] = [];
  view.status$.subscribe(({ member, from, to }) => heard.push(`${member.name}: ${from} → ${to}`));
  view.apply(facts);
  return heard;
}

describe('status$', () => {
  it('emits a member when it is first seen, and each later status', () => {
    const life = [...arrival(), suspicion, refutation, leave, ...departure];
    expect(changesBy(life)).toEqual([
      'web: none → alive',
      'web: alive → suspect',
      'web: suspect → alive',
      'web: alive → leaving',
      'web: leaving → left',
    ]);
  });

  it('goes from suspect to failed without a step between', () => {
    expect(changesBy([suspicion, ...failure], arrival())).toEqual([
      'web: alive → suspect',
      'web: suspect → failed',
    ]);
  });

  it('emits when a leave is withdrawn, and when a member comes back', () => {
    const stayed = fact({ kind: 'member-stayed', at: 6, statusTime: 8 });
    expect(changesBy([leave, stayed, ...failure, ...arrival()], arrival())).toEqual([
      'web: alive → leaving',
      'web: leaving → alive',
      'web: alive → failed',
      'web: failed → alive',
    ]);
  });

  it('emits the last record of a reaped member', () => {
    const view = new MemberView();
    view.apply([...arrival(), ...failure]);
    const last = view.members.get('web');
    const heard: unknown[] = [];
    view.status$.subscribe((change) => heard.push(change));
    const cause = { kind: 'expiry', afterMs: 5 } as const;
    view.apply([fact({ kind: 'member-reaped', at: 9, reason: 'failed-timeout', cause })]);
    expect(heard).toEqual([{ member: last, from: 'failed', to: 'none', at: 9, cause }]);
  });

  it('gives the original cause of a failure, not the cause `consequence`', () => {
    const view = new MemberView();
    view.apply(arrival());
    const causes: unknown[] = [];
    view.status$.subscribe(({ cause }) => causes.push(cause));
    view.apply(failure);
    expect(causes).toEqual([{ ...failure[0]?.cause, by: 'db' }]);
  });

  it('emits after members has changed, and before member$', () => {
    const view = new MemberView();
    const heard: unknown[] = [];
    view.member$.subscribe(({ kind }) => heard.push(kind));
    view.status$.subscribe(({ member, to }) => {
      heard.push([to, view.members.get(member.name) === member]);
    });
    view.apply(arrival());
    expect(heard).toEqual([['alive', true], 'member-join']);
  });

  it('emits the changes that a checkpoint makes', () => {
    const view = new MemberView();
    view.apply([...arrival('gone'), ...arrival('stays'), ...arrival()]);
    const heard: string[] = [];
    view.status$.subscribe(({ member, from, to, cause }) => {
      heard.push(`${member.name}: ${from} → ${to} (${cause.kind})`);
    });
    const members = fold(...arrival('stays'), ...arrival(), suspicion, ...arrival('new'));
    view.reset({ members: [...members.values()] }, 9);
    expect(heard).toEqual([
      'web: alive → suspect (checkpoint)',
      'new: none → alive (checkpoint)',
      'gone: alive → left (checkpoint)',
      'gone: left → none (checkpoint)',
    ]);
  });

  it('completes with the node', () => {
    const view = new MemberView();
    let isComplete = false;
    view.status$.subscribe({ complete: () => (isComplete = true) });
    view.close();
    expect(isComplete).toBe(true);
  });
});
