/** `members$`: the present members, and each new state. */

import { distinctUntilChanged, firstValueFrom, map, shareReplay, toArray } from 'rxjs';
import { describe, expect, it } from 'vitest';
import type { Member } from '../../../src/model/members/member.ts';
import { MemberView } from '../../../src/streams/member-view.ts';
import { arrival, fact, fold } from '../../support/engine/facts.ts';

function failure(name: string): ReturnType<typeof fact>[] {
  return [
    fact({ kind: 'node-failed', name, at: 4, incarnation: 1, from: 'db' }),
    fact({ kind: 'member-failed', name, at: 4 }),
  ];
}

/** A view with the members `a` and `b`, and every state that it emits, starting with the current one. */
function follow(): { readonly view: MemberView; readonly states: (readonly Member[])[] } {
  const view = new MemberView();
  view.apply([...arrival('a'), ...arrival('b')]);
  const states: (readonly Member[])[] = [];
  view.members$.subscribe((members) => states.push(members));
  return { view, states };
}

function words(members: readonly Member[] | undefined): string[] {
  return members?.map(({ name, status }) => `${name} ${status}`) ?? [];
}

describe('members$', () => {
  it('gives the present members to each subscriber, then each new state', () => {
    const { view, states } = follow();
    view.apply(arrival('c'));
    view.apply(failure('a'));
    expect(states.map(words)).toEqual([
      ['a alive', 'b alive'],
      ['a alive', 'b alive', 'c alive'],
      ['a failed', 'b alive', 'c alive'],
    ]);
    const late: unknown[] = [];
    view.members$.subscribe((members) => late.push(members));
    expect(late).toEqual([states.at(-1)]);
    expect(late[0]).toBe(states.at(-1));
  });

  it('keeps the same object for a member that did not change', () => {
    const { view, states } = follow();
    view.apply(failure('a'));
    const [before, after] = states;
    expect(after?.[0]).not.toBe(before?.[0]);
    expect(after?.[1]).toBe(before?.[1]);
    expect(after?.[1]).toBe(view.members.get('b'));
  });

  it('keeps objects over a checkpoint too, but for what it changed', () => {
    const { view, states } = follow();
    view.reset({ members: [...fold(...arrival('a'), ...arrival('b')).values()] }, 9);
    expect(states).toHaveLength(1);
    const members = fold(...arrival('a'), ...arrival('b'), ...failure('b'));
    view.reset({ members: [...members.values()] }, 9);
    expect(words(states[1])).toEqual(['a alive', 'b failed']);
    expect(states[1]?.[0]).toBe(states[0]?.[0]);
  });

  it('emits immutable values', () => {
    const { view, states } = follow();
    expect(() => (states[0] as Member[]).push()).toThrow(TypeError);
    view.apply(failure('a'));
    expect(words(states[0])).toEqual(['a alive', 'b alive']);
  });

  it('emits one state for a batch of changes, after member$ has emitted them', () => {
    const view = new MemberView();
    const heard: string[] = [];
    view.members$.subscribe((members) => heard.push(`${members.length} members`));
    view.member$.subscribe(({ kind }) => heard.push(kind));
    view.apply([...arrival('a'), ...arrival('b'), ...failure('a')]);
    expect(heard).toEqual([
      '0 members',
      'member-join',
      'member-join',
      'member-failed',
      '2 members',
    ]);
  });

  it('emits nothing when a batch changes no member', () => {
    const { view, states } = follow();
    view.apply([fact({ kind: 'suspicion-confirmed', incarnation: 1, from: 'x' })]);
    expect(states).toHaveLength(1);
  });

  it('emits to a subscriber the changes that it caused itself', () => {
    const view = new MemberView();
    const seen: number[] = [];
    view.members$.subscribe((members) => {
      seen.push(members.length);
      if (members.length < 3) view.apply(arrival(`n${members.length}`));
    });
    expect(seen).toEqual([0, 1, 2, 3]);
  });

  it('works with plain RxJS operators', async () => {
    const { view } = follow();
    const statuses: unknown[] = [];
    const status$ = view.members$.pipe(
      map((members) => members.find(({ name }) => name === 'b')),
      distinctUntilChanged(),
      map((member) => member?.status),
    );
    status$.subscribe((status) => statuses.push(status));
    const shared$ = view.members$.pipe(shareReplay({ bufferSize: 1, refCount: true }));
    shared$.subscribe();
    view.apply(failure('a'));
    expect(statuses).toEqual(['alive']);
    expect(words(await firstValueFrom(shared$))).toEqual(['a failed', 'b alive']);
    expect(words(await firstValueFrom(view.members$))).toEqual(['a failed', 'b alive']);
  });

  it('still has the last members when the node is shut down', async () => {
    const { view } = follow();
    view.close();
    const states = await firstValueFrom(view.members$.pipe(toArray()));
    expect(states.map(words)).toEqual([['a alive', 'b alive']]);
  });

  it('suits useSyncExternalStore: its snapshot is stable, and onChange reports each new one', () => {
    const { view } = follow();
    const { getSnapshot, onChange } = view.members$;
    let calls = 0;
    const end = onChange(() => (calls += 1));
    const before = getSnapshot();
    expect(getSnapshot()).toBe(before);
    view.apply(failure('a'));
    expect(getSnapshot()).not.toBe(before);
    expect(getSnapshot()).toBe(getSnapshot());
    end();
    view.apply(failure('b'));
    expect(calls).toBe(1);
    expect(words(getSnapshot())).toEqual(['a failed', 'b failed']);
  });

  it('handles the failure of thousands, each delivered alone', () => {
    const names = Array.from({ length: 5_000 }, (_, index) => `node-${index}`);
    const view = new MemberView();
    view.apply(names.flatMap((name) => arrival(name)));
    let states = 0;
    let last: readonly Member[] = [];
    view.members$.subscribe((members) => {
      states += 1;
      last = members;
    });
    for (const name of names) view.apply(failure(name));
    expect(states).toBe(1 + names.length);
    expect(last.map(({ status }) => status)).toEqual(names.map(() => 'failed'));
  });
});
