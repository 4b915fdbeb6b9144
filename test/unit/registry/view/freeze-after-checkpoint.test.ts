import { expect, it } from 'vitest';

import { MemberView } from '../../../../src/streams/member-view.ts';
import { HistoryModel } from '../../../support/engine/history-model.ts';
import type { Stimulus } from '../../../support/engine/history-model.ts';
import { FakeNode } from '../../../support/fakes/fake-node.ts';

it('a mass failure freezes the registry if the suspicions came in a checkpoint', async () => {
  const names = ['a', 'b', 'c', 'd'];
  const node = new FakeNode();
  const registry = await node.open();
  const view = new MemberView();
  view.changed$.subscribe((name) => {
    node.cause = view.cause();
    node.setMember(name, view.members.get(name)?.status);
  });
  const model = new HistoryModel();
  const all = (event: Stimulus['event']): void => {
    model.facts.length = 0;
    for (const name of names) model.take({ name, afterMs: 1, role: 'web', event });
  };
  all({ type: 'alive', incarnation: 1, addressChanged: false, mayMove: false });
  all({ type: 'suspect', incarnation: 1, isNewAccuser: true });
  view.reset({ members: [...model.members.values()] }, model.now);
  for (const name of names) node.offer(name, 'web');

  all({ type: 'dead', incarnation: 1, isOwn: false });
  view.apply(model.facts);
  expect(
    registry
      .resolve('web')
      .map((instance) => instance.node)
      .sort(),
  ).toEqual(names);
});
