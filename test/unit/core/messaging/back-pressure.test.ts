/** A burst of events waits while the gossip queue is congested. No accepted event is lost or overtaken. */

import { describe, expect, it } from 'vitest';
import { eventsUnsentMax, eventsWaitingMax } from '../../../../src/core/messaging/own-events.ts';
import { crowd, dead } from '../../../support/engine/messages.ts';
import { Harness, outcomeOf } from '../../../support/engine/harness.ts';

describe.each(['gossips', 'leaves', 'is left alone'])('if a node %s after a burst', (next) => {
  it.each([
    { count: eventsUnsentMax, firstJoin: 0, passed: eventsUnsentMax },
    { count: eventsUnsentMax + 1, firstJoin: 0, passed: eventsUnsentMax },
    { count: 300, firstJoin: 0, passed: eventsUnsentMax },
    { count: 300, firstJoin: 200, passed: 200 },
    { count: eventsUnsentMax + eventsWaitingMax + 1, firstJoin: 0, passed: eventsUnsentMax },
    { count: eventsUnsentMax + eventsWaitingMax + 1, firstJoin: 200, passed: 200 },
  ])(
    'events wait in order while the queue is congested, and too many are refused: %j',
    ({ count, firstJoin, passed }) => {
      const harness = Harness.withPeers({ gossipAtOnce: false }).meet('b').enter();
      const calls = crowd(count).map((name, index) => {
        // The events that have waited for the first join may exceed the limit, but not overtake others.
        const isDuringFirstJoin = index < firstJoin || index === 250;
        const event = {
          name,
          payload: new Uint8Array(0),
          coalesce: false,
          isSeeking: isDuringFirstJoin,
        };
        return harness.command({ kind: 'user-event', ...event });
      });
      const outcomes = (waiting: string | undefined) =>
        calls.map((_, index) =>
          index < passed ? 'ok' : index < passed + eventsWaitingMax ? waiting : 'ERR_OVERLOAD',
        );
      expect(calls.map(outcomeOf)).toEqual(outcomes(undefined));

      if (next === 'leaves') harness.command({ kind: 'leave' });
      if (next === 'is left alone') harness.hear('w', dead('b', 1, 'b'));
      for (let round = 0; round < (next === 'gossips' ? 40 : 0); round += 1) {
        harness.advance(200);
        const sent = new Set(harness.sends('user-event').map(({ name }) => name));
        const unsent = harness.outputsOf('user-event').length - sent.size;
        expect(unsent).toBeLessThanOrEqual(round < 39 ? passed : 0);
      }
      harness.advance(10);
      expect(calls.map(outcomeOf)).toEqual(outcomes(next === 'leaves' ? 'ERR_STATE' : 'ok'));
      const accepted = crowd(count).slice(
        0,
        calls.filter((call) => outcomeOf(call) === 'ok').length,
      );
      expect(harness.outputsOf('user-event').map(({ event }) => event.name)).toEqual(accepted);
    },
  );
});
