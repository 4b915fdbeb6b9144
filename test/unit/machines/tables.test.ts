/** The tables do what XState does with the machines they were compiled from: state, context, actions. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createActor } from 'xstate';
import { memberMachine } from '../../../src/machines/member-machine.ts';
import { nodeMachine } from '../../../src/machines/node-machine.ts';
import { memberTable, nodeTable } from '../../../src/machines/tables.ts';
import type { MemberState, NodeState } from '../../../src/model/members/member.ts';
import { cases } from '../../support/runner/cases.ts';
import {
  memberEvents,
  memberEventsAround,
  nodeEvents,
  nodeEventsAround,
} from '../../support/engine/machine-events.ts';
import { askMachine, askTable } from './oracle.ts';

const nodeStates: readonly NodeState[] = ['unknown', 'alive', 'suspect', 'failed', 'left'];
const memberStates: readonly MemberState[] = ['none', 'alive', 'leaving', 'left', 'failed'];
const boundaries = [0, 1, 7, 2 ** 32 - 1];

describe('for every state, event and guard', () => {
  it.each(nodeStates)(
    'the node table makes the same transitions as XState from the state %s',
    (state) => {
      for (const incarnation of boundaries) {
        const context = { incarnation };
        for (const event of nodeEventsAround(incarnation)) {
          const question = { state, context, event };
          const label = JSON.stringify(question);
          expect(askTable(nodeTable, question), label).toEqual(askMachine(nodeMachine, question));
        }
      }
    },
  );

  it.each(memberStates)(
    'the member table makes the same transitions as XState from the state %s',
    (state) => {
      for (const statusTime of boundaries) {
        const context = { statusTime };
        for (const event of memberEventsAround(statusTime)) {
          const question = { state, context, event };
          const label = JSON.stringify(question);
          expect(askTable(memberTable, question), label).toEqual(
            askMachine(memberMachine, question),
          );
        }
      }
    },
  );

  it('the comparison covers all states of both machines', () => {
    expect(Object.keys(nodeMachine.states)).toEqual(nodeStates);
    expect(Object.keys(memberMachine.states)).toEqual(memberStates);
  });

  it('both tables start in the same state as XState', () => {
    expect(nodeTable.initial).toBe(createActor(nodeMachine).getSnapshot().value);
    expect(memberTable.initial).toBe(createActor(memberMachine).getSnapshot().value);
  });
});

describe('for any sequence of events', () => {
  it('the node table agrees with an XState actor and with transition()', async () => {
    await fc.assert(
      fc.property(fc.array(nodeEvents, { maxLength: 30, size: 'max' }), (events) => {
        const actor = createActor(nodeMachine).start();
        let state = nodeTable.initial;
        let context = { incarnation: 0 };
        for (const event of events) {
          const question = { state, context, event };
          const answer = askTable(nodeTable, question);
          expect(answer).toEqual(askMachine(nodeMachine, question));
          actor.send(event);
          expect(actor.getSnapshot()).toMatchObject({
            value: answer.state,
            context: answer.context,
          });
          ({ state, context } = answer);
        }
      }),
      { numRuns: cases(300) },
    );
  });

  it('the member table agrees with an XState actor and with transition()', async () => {
    await fc.assert(
      fc.property(fc.array(memberEvents, { maxLength: 30, size: 'max' }), (events) => {
        const actor = createActor(memberMachine).start();
        let state = memberTable.initial;
        let context = { statusTime: 0 };
        for (const event of events) {
          const question = { state, context, event };
          const answer = askTable(memberTable, question);
          expect(answer).toEqual(askMachine(memberMachine, question));
          actor.send(event);
          expect(actor.getSnapshot()).toMatchObject({
            value: answer.state,
            context: answer.context,
          });
          ({ state, context } = answer);
        }
      }),
      { numRuns: cases(300) },
    );
  });
});
