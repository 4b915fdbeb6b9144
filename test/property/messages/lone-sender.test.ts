/** The events of a node that has met nobody reach its cluster once, in order, with times that the members accept. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { cases } from '../../support/runner/cases.ts';
import { addressOf, alive, crowd, entryOf, stateOf } from '../../support/engine/messages.ts';
import { Harness } from '../../support/engine/harness.ts';

const payload = Uint8Array.of(1);

it('events from before the first join are sent in order, with Lamport times that the cluster has not used', async () => {
  const starts = fc.record({
    count: fc.integer({ min: 1, max: 50 }),
    eventTime: fc.integer({ min: 1, max: 100_000 }),
    aloneMs: fc.nat(60_000),
    isSeeking: fc.boolean(),
    isJoined: fc.boolean(),
  });
  const property = fc.property(starts, ({ count, eventTime, aloneMs, isSeeking, isJoined }) => {
    const harness = Harness.withPeers();
    const names = crowd(count);
    for (const name of names)
      harness.command({ kind: 'user-event', name, payload, coalesce: false, isSeeking });
    harness.advance(aloneMs);
    const state = stateOf([entryOf(alive('b'))], { eventTime, join: true });
    harness.peers.host('b', 'answers');
    harness.peers.reply = () => state;
    if (isJoined) harness.merge(state);
    else harness.command({ kind: 'join', targets: [addressOf('b')], ignoreOld: false });
    harness.advance(20_000);
    const sent = new Map(harness.sends('user-event').map(({ time, name }) => [Number(time), name]));
    const times = [...sent.keys()].toSorted((one, other) => one - other);
    expect(times.map((time) => sent.get(time))).toEqual(names);
    expect(times[0]).toBeGreaterThanOrEqual(eventTime);
    expect(harness.outputsOf('user-event').map(({ event }) => event.name)).toEqual(names);
  });
  await fc.assert(property, { numRuns: cases(300) });
});
