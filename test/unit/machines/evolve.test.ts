/** Applying the facts with `evolve` gives the states that the machines have decided on. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { createActor } from 'xstate';
import { memberMachine } from '../../../src/machines/member-machine.ts';
import { nodeMachine } from '../../../src/machines/node-machine.ts';
import { memberStatus } from '../../../src/model/members/member.ts';
import { cases } from '../../support/runner/cases.ts';
import { HistoryModel, histories } from '../../support/engine/history-model.ts';

it('the facts of any history give the same states and clocks as actors of both machines', async () => {
  await fc.assert(
    fc.property(histories, (history) => {
      const model = new HistoryModel();
      const node = createActor(nodeMachine).start();
      const member = createActor(memberMachine).start();
      for (const stimulus of history) {
        const count = model.heard.length;
        model.take({ ...stimulus, name: 'a' });
        for (const { machine, event } of model.heard.slice(count)) {
          if (machine === 'node') node.send(event);
          else member.send(event);
        }
        const record = model.members.get('a');
        expect({
          nodeState: record?.nodeState ?? 'unknown',
          memberState: record?.memberState ?? 'none',
          incarnation: record?.incarnation ?? 0,
          statusTime: record?.statusTime ?? 0,
        }).toEqual({
          nodeState: node.getSnapshot().value,
          memberState: member.getSnapshot().value,
          ...node.getSnapshot().context,
          ...member.getSnapshot().context,
        });
      }
    }),
    { numRuns: cases(300) },
  );
});

it('each record has the status that its two states imply, and an unknown node has no record', async () => {
  await fc.assert(
    fc.property(histories, (history) => {
      for (const { name, status, nodeState, memberState } of new HistoryModel(
        history,
      ).members.values()) {
        expect(status, name).toBe(memberStatus(nodeState, memberState));
        expect(nodeState === 'unknown' && memberState === 'none', name).toBe(false);
      }
    }),
    { numRuns: cases(500) },
  );
});
