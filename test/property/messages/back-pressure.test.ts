/** A burst of events waits while the gossip queue is congested. No accepted event is lost or overtaken. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { eventsUnsentMax, eventsWaitingMax } from '../../../src/core/messaging/own-events.ts';
import { cases } from '../../support/cases.ts';
import { crowd, dead } from '../membership/messages.ts';
import { Scene, outcomeOf } from '../membership/scene.ts';

const bursts = fc.record({
  count: fc.constantFrom(
    eventsUnsentMax,
    eventsUnsentMax + 1,
    300,
    eventsUnsentMax + eventsWaitingMax + 1,
  ),
  next: fc.constantFrom('gossips', 'leaves', 'is left alone'),
  firstJoin: fc.constantFrom(0, 0, 200),
});

it('events wait in order while the queue is congested, and too many are refused', () => {
  const property = fc.property(bursts, ({ count, next, firstJoin }) => {
    const scene = new Scene({ gossipAtOnce: false }).meet('b').enter();
    const calls = crowd(count).map((name, index) => {
      // The events that have waited for the first join may exceed the limit, but not overtake others.
      const isDuringFirstJoin = index < firstJoin || index === 250;
      const event = {
        name,
        payload: new Uint8Array(0),
        coalesce: false,
        isSeeking: isDuringFirstJoin,
      };
      return scene.command({ kind: 'user-event', ...event });
    });
    const passed = Math.max(eventsUnsentMax, firstJoin);
    const outcomes = (waiting: string | undefined) =>
      calls.map((_, index) =>
        index < passed ? 'ok' : index < passed + eventsWaitingMax ? waiting : 'ERR_OVERLOAD',
      );
    expect(calls.map(outcomeOf)).toEqual(outcomes(undefined));

    if (next === 'leaves') scene.command({ kind: 'leave' });
    if (next === 'is left alone') scene.hear(dead('b', 1, 'b'));
    for (let round = 0; round < (next === 'gossips' ? 40 : 0); round += 1) {
      scene.advance(200);
      const sent = new Set(scene.sent('user-event').map(({ name }) => name));
      const unsent = scene.outputs('user-event').length - sent.size;
      expect(unsent).toBeLessThanOrEqual(round < 39 ? passed : 0);
    }
    scene.advance(10);
    expect(calls.map(outcomeOf)).toEqual(outcomes(next === 'leaves' ? 'ERR_STATE' : 'ok'));
    const accepted = crowd(count).slice(0, calls.filter((call) => outcomeOf(call) === 'ok').length);
    expect(scene.outputs('user-event').map(({ event }) => event.name)).toEqual(accepted);
  });
  fc.assert(property, { numRuns: cases(400) });
});
