/** A node fetches the events that it has missed, and tells its user of those that it cannot get, but of no others. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { graceIntervals } from '../../../src/core/messaging/event-gaps.ts';
import { deferredEventsMax } from '../../../src/core/messaging/deferred-events.ts';
import { cases } from '../../support/cases.ts';
import { addressOf, alive, crowd, entryOf, eventAt, stateOf } from '../membership/messages.ts';
import { Scene } from '../membership/scene.ts';

const eventSlots = 16;
const graceMs = 200 * graceIntervals;

function stateWith(name: string, eventTime: number, times: readonly number[]) {
  const events = times.map((time) => ({ time, events: [{ name: 'deploy', payload: null }] }));
  return stateOf([entryOf(alive(name))], { eventTime, events: [null, ...events] });
}

const delivered = (scene: Scene): number[] =>
  scene.outputs('user-event').map(({ event }) => event.time);
const gossiped = (scene: Scene): number[] => [
  ...new Set(scene.sent('user-event').map(({ time }) => Number(time))),
];
const range = (from: number, count: number): number[] =>
  Array.from({ length: count }, (_, index) => from + index);

const loss = fc.record({
  lost: fc.nat(2),
  foundBy: fc.constantFrom('gossip', 1, 2, 3, 'nobody'),
  /** Events that arrive right after the gap. With a whole window of them, the gap is beyond recovery. */
  after: fc.constantFrom(1, 1, 3, eventSlots),
  idleMs: fc.constantFrom(0, 300),
});

it('a gap causes up to three push/pulls with growing pauses, and one report if it stays', () => {
  const stories = fc.array(loss, { minLength: 1, maxLength: 3 });
  const property = fc.property(
    stories,
    fc.constantFrom(1e9, 1e9, 0),
    (story, pushPullIntervalMs) => {
      const scene = new Scene({ eventSlots, pushPullIntervalMs }).meet('b').enter();
      scene.advance(60_000);
      for (const { lost, foundBy, after, idleMs } of story) {
        scene.advance(idleMs);
        scene.clear();
        const [startedAt, missing] = [scene.now, range(scene.engine.clocks.eventTime, lost)];
        const pulls = (): number[] => scene.dialled('push-pull').map(({ at }) => at - startedAt);
        scene.reply = (name) => stateWith(name, 0, pulls().length === foundBy ? missing : []);
        for (const time of range(scene.engine.clocks.eventTime + lost, after))
          scene.hear(eventAt(time));
        scene.advance(graceMs - 1);
        const isBeyond = lost > 0 && after === eventSlots;
        expect(scene.outputs('events-missed')).toHaveLength(Number(isBeyond));
        if (foundBy === 'gossip') scene.hear(...missing.map((time) => eventAt(time)));
        scene.advance(15_000);

        const isSought = lost > 0 && !isBeyond && foundBy !== 'gossip';
        const attempts = isSought && pushPullIntervalMs > 0 ? Number(foundBy) || 3 : 0;
        expect(pulls()).toEqual([graceMs, 3 * graceMs, 7 * graceMs].slice(0, attempts));
        const isLost = isBeyond || (isSought && (attempts === 0 || foundBy === 'nobody'));
        expect(scene.outputs('events-missed')).toHaveLength(Number(isLost));
        expect(delivered(scene)).toHaveLength(after + (isLost ? 0 : lost));
        // The other members notice a gap themselves, so a fetched event needs no gossip.
        expect(gossiped(scene)).toHaveLength(after + (foundBy === 'gossip' && !isLost ? lost : 0));
      }
    },
  );
  fc.assert(property, { numRuns: cases(1_000) });
});

it('a gap that opens while another is being sought gets its own push/pulls, later in a large cluster', () => {
  const property = fc.property(fc.constantFrom(1, 99), fc.nat(500), (others, afterMs) => {
    const scene = new Scene({ pushPullIntervalMs: 1e9, probeIntervalMs: 1e7 }).meet(
      ...crowd(others),
    );
    scene.reply = (name) => stateWith(name, 0, []);
    scene.enter().advance(60_000);
    scene.clear();
    const startedAt = scene.now;
    scene.hear(eventAt(2));
    scene.advance(afterMs);
    scene.hear(eventAt(1), eventAt(4));
    const pauseMs = Math.max(graceMs, 10 * (others + 1));
    scene.advance(pauseMs - afterMs + 1);
    expect(scene.dialled('push-pull')).toEqual([]);
    scene.advance(20_000);
    expect(scene.dialled('push-pull')[0]?.at).toBe(startedAt + 2 * pauseMs);
    expect(scene.dialled('push-pull')).toHaveLength(3);
    expect(scene.outputs('events-missed')).toHaveLength(1);
  });
  fc.assert(property, { numRuns: cases(80) });
});

it('an event that shares its time with a known one is gossiped after a push/pull, unless the node is new', () => {
  const property = fc.property(fc.boolean(), fc.constantFrom('deploy', 'other'), (isNew, name) => {
    const scene = new Scene().meet('b');
    if (!isNew) scene.enter();
    scene.hear(eventAt(1, name));
    scene.advance(3_000);
    scene.clear();
    scene.merge(stateWith('b', 3, [1, 2]));
    scene.advance(500);
    expect(delivered(scene)).toEqual(name === 'other' ? [1, 2] : [2]);
    expect(scene.outputs('user-event').some(({ event }) => event.coalesce)).toBe(false);
    expect(gossiped(scene)).toEqual(name === 'other' && !isNew ? [1] : []);
  });
  fc.assert(property, { numRuns: cases(200) });
});

const joins = fc.record({
  ignoreOld: fc.constantFrom(true, true, false),
  seeds: fc.constantFrom<readonly string[]>(['b'], ['b', 'off'], ['off']),
  isTwice: fc.boolean(),
  early: fc.uniqueArray(fc.integer({ min: 1, max: 6 }), { maxLength: 4 }),
  stored: fc.constantFrom([1, 2, 3], [2, 3], [1, 2, 3, 4]),
});

it('a join with ignoreOld skips exactly the events from before the reply, and delays none after it', () => {
  const property = fc.property(fc.array(joins, { minLength: 1, maxLength: 2 }), (story) => {
    const scene = new Scene({ streamTimeoutMs: 500 }).meet('b');
    for (const [index, { ignoreOld, seeds, isTwice, early, stored }] of story.entries()) {
      const base = 10 * index;
      const shifted = (times: readonly number[]): number[] => times.map((time) => base + time);
      scene.clear();
      scene.reply = (name) => stateWith(name, base + 4, shifted(stored));
      const targets = seeds.map((seed) => addressOf(seed.charAt(0)));
      scene.command({ kind: 'join', targets, ignoreOld });
      scene.advance(0.5);
      if (isTwice) scene.command({ kind: 'join', targets, ignoreOld });
      for (const time of shifted(early)) scene.hear(eventAt(time));
      expect(delivered(scene)).toEqual(ignoreOld ? [] : shifted(early));
      const isAnswered = seeds.includes('b');
      scene.advance(isAnswered ? 0 : 499.75);
      expect(delivered(scene)).toEqual(ignoreOld && (isAnswered || isTwice) ? [] : shifted(early));
      scene.advance(2);
      scene.hear(eventAt(base + 7));
      const all = new Set([...early, ...(isAnswered ? stored : []), 7]);
      const wanted = [...all].filter((time) => time >= 4 || !ignoreOld || !isAnswered);
      expect(delivered(scene)).toEqual(shifted(wanted));
      scene.advance(3_000);
      const heard = early.filter((time) => wanted.includes(time));
      expect(gossiped(scene)).toEqual(expect.arrayContaining(shifted(heard)));
    }
  });
  fc.assert(property, { numRuns: cases(1_000) });
});

it('a newcomer is told of missed events if it has skipped old ones, or the cluster no longer has them all', () => {
  const property = fc.property(fc.boolean(), fc.boolean(), (ignoreOld, isComplete) => {
    const scene = new Scene({ streamTimeoutMs: 500 });
    scene.host('b', 'answers');
    scene.reply = (name) => stateWith(name, 4, isComplete ? [1, 2, 3] : [2, 3]);
    scene.command({ kind: 'join', targets: [addressOf('b')], ignoreOld });
    scene.advance(2);
    expect(scene.outputs('events-missed')).toHaveLength(Number(ignoreOld || !isComplete));
  });
  fc.assert(property, { numRuns: cases(150) });
});

it('a limited number of events waits for a join, and the rest is counted as dropped', () => {
  const property = fc.property(fc.integer({ min: 1, max: 3 }), (excess) => {
    const scene = new Scene({ streamTimeoutMs: 500 });
    scene.command({ kind: 'join', targets: [addressOf('b')], ignoreOld: true });
    for (const time of range(1, deferredEventsMax + excess)) scene.hear(eventAt(time));
    scene.advance(500);
    expect(delivered(scene)).toEqual(range(1, deferredEventsMax));
    expect(scene.drops).toEqual({ overload: excess });
  });
  fc.assert(property, { numRuns: cases(10) });
});

it('a node that returns through a member that pings it delivers no old events at first', () => {
  const property = fc.property(fc.boolean(), (rejoinIgnoresOld) => {
    const scene = new Scene({ rejoinIgnoresOld, pushPullIntervalMs: 1e9 });
    scene.host('w', 'answers');
    scene.reply = (name) => stateWith(name, 3, [1, 2]);
    const source = { sourceAddress: new Uint8Array(0), sourcePort: 0, sourceNode: 'w' };
    scene.hear({ kind: 'ping', node: 'a', sequence: 1, ...source });
    scene.advance(1_100);
    expect([scene.status('w'), delivered(scene)]).toEqual(['alive', []]);
    scene.merge(stateWith('w', 3, [1, 2]));
    expect(delivered(scene)).toEqual(rejoinIgnoresOld ? [] : [1, 2]);
  });
  fc.assert(property, { numRuns: cases(80) });
});

it('a node seeks no gap before it has merged a state, or while it waits to learn which events are old', () => {
  const property = fc.property(
    fc.boolean(),
    fc.integer({ min: 2, max: 600 }),
    (isJoining, time) => {
      const scene = new Scene({ pushPullIntervalMs: 1e9 }).meet('b');
      if (isJoining) {
        scene.enter().advance(60_000);
        scene.command({ kind: 'join', targets: [addressOf('o')], ignoreOld: true });
        scene.merge(stateWith('b', time, []));
      } else scene.hear(eventAt(time));
      scene.clear();
      scene.advance(9_000);
      expect([...scene.dialled('push-pull'), ...scene.outputs('events-missed')]).toEqual([]);
    },
  );
  fc.assert(property, { numRuns: cases(100) });
});
