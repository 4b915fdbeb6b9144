/** Clocks never fall, and what a node says is later than all that it has heard (Lamport's clock condition). */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { lamportJumpMax } from '../../../src/model/members/lamport.ts';
import type { SerfMessage } from '../../../src/model/messages/serf-message.ts';
import { codec } from '../../../src/wire/codec.ts';
import { Harness } from '../../support/engine/harness.ts';
import { addressOf } from '../../support/engine/messages.ts';
import { heard } from '../../support/engine/query-messages.ts';
import { cases } from '../../support/runner/cases.ts';

const clocks = ['memberTime', 'eventTime', 'queryTime'] as const;
type Clock = (typeof clocks)[number];

/** A time that somebody names, from the own clock on: near it, far ahead, and too far to be believed. */
const distance = fc.oneof(
  fc.integer({ min: -6, max: 6 }),
  fc.constantFrom(600, lamportJumpMax - 1, lamportJumpMax, lamportJumpMax + 1, 2 ** 50),
);

type Step =
  | {
      readonly kind: 'hears';
      readonly clock: Clock;
      readonly distance: number;
      /** By where somebody's clock stands, instead of a message of that time. */
      readonly byState: boolean;
    }
  | { readonly kind: 'sends' }
  | { readonly kind: 'restarts'; readonly hasMemory: boolean };

const steps: fc.Arbitrary<readonly Step[]> = fc.array(
  fc.oneof(
    fc.record({
      kind: fc.constant('hears' as const),
      clock: fc.constantFrom(...clocks),
      distance,
      byState: fc.boolean(),
    }),
    fc.constant({ kind: 'sends' } as const),
    fc.record({ kind: fc.constant('restarts' as const), hasMemory: fc.boolean() }),
  ),
  { maxLength: 20 },
);

function timesOf(node: Harness): Record<Clock, number> {
  const { memberTime, eventTime, queryTime } = node.engine.stats();
  return { memberTime, eventTime, queryTime };
}

function hear(
  node: Harness,
  { clock, byState }: Extract<Step, { kind: 'hears' }>,
  time: number,
): void {
  if (byState) {
    // A clock stands one after the last time that it has seen.
    const userState = codec.encodeSerf(stateAt(clock, time + 1));
    const message = { kind: 'push-pull', join: false, nodes: [], userState } as const;
    node.input({ kind: 'stream-request', stream: 0, from: addressOf('w'), message });
  } else node.hear('w', messageAt(clock, time));
}

/** A node that has never merged a state would renumber its events at the first one. */
function inCluster(node: Harness): Harness {
  hear(node, { kind: 'hears', clock: 'eventTime', distance: 0, byState: true }, 0);
  return node;
}

function stateAt(clock: Clock, time: number): SerfMessage {
  return {
    kind: 'serf-state',
    time: clock === 'memberTime' ? time : 0,
    eventTime: clock === 'eventTime' ? time : 0,
    queryTime: clock === 'queryTime' ? time : 0,
    statusTimes: new Map(),
    leftMembers: [],
    events: [],
  };
}

function messageAt(clock: Clock, time: number): SerfMessage {
  switch (clock) {
    case 'memberTime':
      return { kind: 'join-intent', node: 'x', time };
    case 'eventTime':
      return { kind: 'user-event', time, name: 'e', payload: null, coalesce: false };
    case 'queryTime':
      return heard({ time });
    default:
      return clock satisfies never;
  }
}

function send(node: Harness): number {
  const payload = new Uint8Array(0);
  const { result } = node.command({ kind: 'user-event', name: 'own', payload, coalesce: false });
  if (result?.ok !== true || result.value.kind !== 'user-event') throw new Error('was not sent');
  return result.value.time;
}

/** Takes a step. @returns the node that runs then, and where some of its clocks must stand */
function take(node: Harness, step: Step): readonly [Harness, Partial<Record<Clock, number>>] {
  const before = timesOf(node);
  switch (step.kind) {
    case 'hears': {
      const time = Math.max(0, before[step.clock] + step.distance);
      hear(node, step, time);
      // What is too far ahead is not believed, or one packet could end the clocks of a cluster.
      const isBelieved = step.distance + (step.byState ? 1 : 0) <= lamportJumpMax;
      const after = isBelieved ? Math.max(before[step.clock], time + 1) : before[step.clock];
      return [node, { ...before, [step.clock]: after }];
    }
    case 'sends':
      return [node, { ...before, eventTime: send(node) + 1 }];
    case 'restarts': {
      const past = step.hasMemory ? { resume: node.engine.checkpoint() } : { startClocks: before };
      return [inCluster(new Harness(past)), {}];
    }
    default:
      return step satisfies never;
  }
}

it('Lamport clocks never fall, and a node’s next message is later than all that it has heard', async () => {
  await fc.assert(
    fc.property(steps, (scenario) => {
      let node = inCluster(new Harness());
      for (const step of scenario) {
        const before = timesOf(node);
        const [next, expected] = take(node, step);
        const after = timesOf(next);
        expect(after).toMatchObject(expected);
        for (const clock of clocks) expect(after[clock]).toBeGreaterThanOrEqual(before[clock]);
        // An event of its own has a time that nobody had named before.
        expect(after.eventTime - before.eventTime).toBeGreaterThanOrEqual(
          step.kind === 'sends' ? 1 : 0,
        );
        node = next;
      }
    }),
    { numRuns: cases(200) },
  );
});
