/** Every public stream shows a member only on a path of the lifecycle machine, even if facts arrive one by one. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { createActor } from 'xstate';

import { followMember } from '../../../src/machines/follow-member.ts';
import { lifecycleMachine } from '../../../src/machines/lifecycle-machine.ts';
import { isReachable } from '../../../src/machines/member-product.ts';
import type { Member } from '../../../src/model/members/member.ts';
import { lifecycleStateOf } from '../../../src/model/members/status-change.ts';
import { MemberView } from '../../../src/streams/member-view.ts';
import { FakeNode } from '../../support/fakes/fake-node.ts';
import { cases } from '../../support/runner/cases.ts';
import { HistoryModel, histories } from '../../support/engine/history-model.ts';

const name = 'a';

const transitions = new Set(
  Object.values(lifecycleMachine.states).flatMap((state) =>
    [...state.transitions.values()]
      .flat()
      .flatMap(({ target = [] }) => target.map(({ key }) => `${state.key} > ${key}`)),
  ),
);

// The lifecycle machine has no event for the timer that prunes a running member.
const lives = histories.map((history) =>
  history.filter(({ event }) => event.type !== 'prune').map((one) => ({ ...one, name })),
);

it('every stream shows only the changes of status that lifecycleMachine allows', async () => {
  await fc.assert(
    fc.property(lives, async (life) => {
      const view = new MemberView();
      const seen = await subscribe(view);
      const model = new HistoryModel();
      const states = ['none'];
      for (const stimulus of life) {
        model.take(stimulus);
        const facts = model.facts.splice(0);
        for (const fact of facts) view.apply([fact]);
        // A forced leave with `prune` is a leave and a removal.
        if (facts.some(({ kind }) => kind === 'member-left')) states.push('left');
        states.push(lifecycleStateOf(model.members.get(name)));
      }
      const path = distinct(states);
      const steps = path.slice(1).map((to, index) => `${path[index]} > ${to}`);
      expect(steps.filter((step) => !transitions.has(step))).toEqual([]);
      expect(seen.status).toEqual(steps);
      expect(distinct(seen.members)).toEqual(path);
      expect(distinct(seen.followed)).toEqual(path);
      expect(distinct(seen.watched)).toEqual(
        distinct(path.map((state) => (state === 'left' ? 'none' : state))),
      );
      expect(
        seen.records.filter(
          (one) => !isReachable({ node: one.nodeState, member: one.memberState }),
        ),
      ).toEqual([]);
    }),
    { numRuns: cases(200) },
  );
});

async function subscribe(view: MemberView) {
  const status: string[] = [];
  const members: string[] = [];
  const followed: string[] = [];
  const watched: string[] = [];
  const records: Member[] = [];
  view.status$.subscribe(({ member, from, to }) => {
    status.push(`${from} > ${to}`);
    records.push(member);
  });
  view.members$.subscribe((all) => {
    members.push(lifecycleStateOf(all[0]));
    records.push(...all);
  });
  view.member$.subscribe((event) => records.push(...event.members));
  view.suspicion$.subscribe((event) => records.push(...event.members));
  const actor = createActor(followMember(view, name));
  actor.subscribe(({ value }) => followed.push(value));
  actor.start();

  const node = new FakeNode();
  const registry = await node.open();
  node.offer(name, 'web');
  view.changed$.subscribe(() => node.setMember(name, view.members.get(name)?.status));
  registry
    .watch('web', { healthy: false })
    .subscribe(({ instances }) => watched.push(instances[0]?.nodeStatus ?? 'none'));
  return { status, members, followed, watched, records };
}

function distinct(states: readonly string[]): readonly string[] {
  return states.filter((state, index) => state !== states[index - 1]);
}
