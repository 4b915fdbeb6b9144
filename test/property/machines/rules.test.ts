/** In every state, the machines accept exactly the messages that SWIM and Serf accept, remember them, and report them. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { MemberMachineEvent } from '../../../src/machines/member-machine.ts';
import type { NodeMachineEvent } from '../../../src/machines/node-machine.ts';
import { memberTable, nodeTable } from '../../../src/machines/tables.ts';
import type { MemberState, NodeState } from '../../../src/model/members/member.ts';
import { cases } from '../../support/runner/cases.ts';

/** The next state, the stored clock, and the reported change. `undefined` if an event has no effect. */
type Outcome = readonly [state: string, clock: number, fact: string] | undefined;

const flags = [false, true];
const clock = fc.integer({ min: 1, max: 3 });

function nodeEvents(incarnation: number): NodeMachineEvent[] {
  return flags.flatMap((flag): NodeMachineEvent[] => [
    { type: 'alive', incarnation, addressChanged: false, mayMove: flag },
    { type: 'alive', incarnation, addressChanged: true, mayMove: flag },
    { type: 'suspect', incarnation, isNewAccuser: flag },
    { type: 'dead', incarnation, isOwn: flag },
    flag ? { type: 'forget' } : { type: 'suspicion-expired', incarnation },
  ]);
}

/** The rules of memberlist's `state.go`. */
function bySwim(state: NodeState, known: number, event: NodeMachineEvent): Outcome {
  const isGone = state === 'failed' || state === 'left';
  if (event.type === 'forget') return isGone ? ['unknown', 0, 'node-forgotten'] : undefined;
  const { incarnation } = event;
  if (event.type === 'alive') {
    const isElsewhere = event.addressChanged && state !== 'unknown';
    if (isElsewhere && !event.mayMove) return [state, known, 'name-conflicted'];
    if (incarnation <= known && !(isElsewhere && isGone)) return undefined;
    const fact = { alive: 'node-refreshed', suspect: 'node-refuted' }[state as string];
    return ['alive', incarnation, fact ?? 'node-joined'];
  }
  // An accusation that the node has refuted since, or the timer of one, has no effect.
  if (isGone || state === 'unknown' || incarnation < known) return undefined;
  if (event.type === 'dead' && event.isOwn) return ['left', incarnation, 'node-left'];
  if (event.type === 'suspect') {
    if (state === 'alive') return ['suspect', incarnation, 'node-suspected'];
    return event.isNewAccuser ? [state, known, 'suspicion-confirmed'] : undefined;
  }
  const fails = event.type === 'dead' || state === 'suspect';
  return fails ? ['failed', incarnation, 'node-failed'] : undefined;
}

it('the node machine follows SWIM, so the timer of a refuted suspicion fails nobody', async () => {
  const property = fc.property(clock, clock, (known, said) => {
    for (const state of ['unknown', 'alive', 'suspect', 'failed', 'left'] as const) {
      const context = { incarnation: state === 'unknown' ? 0 : known };
      for (const event of nodeEvents(said - Number(state === 'unknown'))) {
        const step = nodeTable.step(state, event, context);
        const { incarnation } =
          step?.remembers === true ? nodeTable.remember(context, event) : context;
        expect(step && [step.target, incarnation, ...step.facts], `${state} ${event.type}`).toEqual(
          bySwim(state, context.incarnation, event),
        );
      }
    }
  });
  await fc.assert(property, { numRuns: cases(300) });
});

function memberEvents(time: number): MemberMachineEvent[] {
  return [
    { type: 'node-joined', intent: undefined, intentTime: 0 },
    { type: 'node-joined', intent: 'join', intentTime: time },
    { type: 'node-joined', intent: 'leave', intentTime: time },
    { type: 'join-intent', time },
    { type: 'leave-intent', time },
    ...(['node-updated', 'node-gone', 'reap', 'prune'] as const).map((type) => ({ type })),
  ];
}

/** The rules of Serf's `serf.go`, but that each accepted intent stores its time. */
function bySerf(state: MemberState, known: number, event: MemberMachineEvent): Outcome {
  if (event.type === 'node-joined') {
    if (state !== 'none') return ['alive', known, 'member-joined'];
    return [event.intent === 'leave' ? 'leaving' : 'alive', event.intentTime, 'member-joined'];
  }
  if (state === 'none') return undefined;
  const isGone = state === 'failed' || state === 'left';
  if (event.type === 'node-updated') return [state, known, 'member-updated'];
  if (event.type === 'node-gone') {
    if (isGone) return undefined;
    return state === 'leaving'
      ? ['left', known, 'member-left']
      : ['failed', known, 'member-failed'];
  }
  if (!('time' in event))
    return isGone || event.type === 'prune' ? ['none', 0, 'member-reaped'] : undefined;
  const { type, time } = event;
  if (time <= known) return undefined;
  if (type === 'leave-intent' && state === 'alive') return ['leaving', time, 'member-leaving'];
  if (type === 'leave-intent' && state === 'failed') return ['left', time, 'member-left'];
  if (type === 'join-intent' && state === 'leaving') return ['alive', time, 'member-stayed'];
  return [state, time, 'member-time-advanced'];
}

it('the member machine follows Serf, so only an intent with a later Lamport time has an effect', async () => {
  const property = fc.property(clock, clock, (known, said) => {
    for (const state of ['none', 'alive', 'leaving', 'left', 'failed'] as const) {
      const context = { statusTime: state === 'none' ? 0 : known };
      for (const event of memberEvents(said)) {
        const step = memberTable.step(state, event, context);
        const { statusTime } =
          step?.remembers === true ? memberTable.remember(context, event) : context;
        expect(step && [step.target, statusTime, ...step.facts], `${state} ${event.type}`).toEqual(
          bySerf(state, context.statusTime, event),
        );
      }
    }
  });
  await fc.assert(property, { numRuns: cases(300) });
});
