/** The events of a node that has met nobody reach its cluster once, in order, with times that the members accept. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { SerfState } from '../../../src/model/serf-message.ts';
import { codec } from '../../../src/wire/codec.ts';
import { cases } from '../../support/cases.ts';
import { addressOf, alive, crowd, entryOf, eventAt, stateOf } from '../membership/messages.ts';
import { Scene } from '../membership/scene.ts';

const eventSlots = 16;
const payload = Uint8Array.of(1);

function emit(scene: Scene, names: readonly string[], isDuringFirstJoin: boolean): void {
  for (const name of names)
    scene.command({
      kind: 'user-event',
      name,
      payload,
      coalesce: false,
      isSeeking: isDuringFirstJoin,
    });
}

/** The node's own events in its gossip, each with its time. */
function gossiped(scene: Scene): string[] {
  const own = scene.sent('user-event').filter(({ name }) => name.startsWith('m'));
  const sorted = own.toSorted((one, other) => Number(one.time) - Number(other.time));
  return [...new Set(sorted.map(({ name, time }) => `${name}@${time}`))];
}

const numbered = (names: readonly string[], from: number): string[] =>
  names.map((name, index) => `${name}@${from + index}`);

function meet(scene: Scene, name: string, how: string, state: Partial<SerfState>): void {
  scene.host(name, 'answers');
  const message = stateOf([entryOf(alive(name))], { ...state, join: true });
  if (how === 'is joined') return scene.merge(message);
  if (how === 'gossip') return scene.hear(alive(name), eventAt(Number(state.eventTime) - 1));
  scene.reply = () => message;
  scene.command({ kind: 'join', targets: [addressOf(name)], ignoreOld: false });
  return scene.advance(scene.roundTripMs);
}

function lastReply(scene: Scene): SerfState | undefined {
  const { message } = scene.outputs('stream-reply').at(-1) ?? {};
  const state = message?.kind === 'push-pull' ? codec.decodeSerf(message.userState) : undefined;
  return state?.ok === true && state.value.kind === 'serf-state' ? state.value : undefined;
}

const meetings = fc.record({
  count: fc.integer({ min: 1, max: 6 }),
  how: fc.constantFrom('joins', 'is joined'),
  eventTime: fc.constantFrom(1, 2, 5, 100),
  isDuringFirstJoin: fc.boolean(),
  aloneMs: fc.constantFrom(0, 9_990, 10_000),
  next: fc.constantFrom('waits', 'waits', 'emits', 'emits in its join', 'leaves'),
});

it('early events continue the clock of the cluster, and wait a probe interval only among new nodes', () => {
  const property = fc.property(meetings, (drawn) => {
    const { count, how, eventTime, isDuringFirstJoin, aloneMs, next } = drawn;
    const scene = new Scene({ eventSlots });
    const names = crowd(count);
    emit(scene, names, isDuringFirstJoin);
    scene.advance(aloneMs);
    meet(scene, 'b', how, { eventTime });
    const metAt = scene.now;
    const waits = isDuringFirstJoin && eventTime === 1 && aloneMs < 10_000;
    const reply = lastReply(scene);
    const offered = reply && [
      reply.eventTime,
      reply.events?.filter((slot) => slot !== null).length,
    ];
    const ready = waits ? [1, 0] : [eventTime + count, count];
    expect(offered).toEqual(how === 'is joined' ? ready : undefined);
    scene.advance(500);
    expect(gossiped(scene)).toHaveLength(waits ? 0 : count);
    if (next === 'leaves') scene.command({ kind: 'leave' });
    else if (next !== 'waits') {
      names.push('more');
      emit(scene, ['more'], next !== 'emits');
    }
    scene.advance(20_000);
    const delayMs = next === 'emits' || next === 'leaves' ? 500 : 1_000;
    expect(scene.sent('user-event')[0]?.at).toBe(metAt + (waits ? delayMs : 0));
    expect(gossiped(scene)).toEqual(numbered(names, eventTime));
    expect(scene.outputs('user-event').map(({ event }) => event.name)).toEqual(names);
    expect(scene.engine.clocks.eventTime).toBe(eventTime + names.length);
    // The cluster has none of its old events to offer, which the node reports once.
    expect(scene.outputs('events-missed')).toHaveLength(Number(eventTime > 1));
  });
  fc.assert(property, { numRuns: cases(2_000) });
});

const seconds = fc.record({
  hasMetNewNode: fc.constantFrom(true, true, true, false),
  how: fc.constantFrom('joins', 'is joined', 'gossip'),
  /** With the clock at 15, the first event lags by exactly seven eighths of the window. */
  eventTime: fc.constantFrom(5, 15, 16),
  atSecond: fc.constantFrom('other name', 'other payload', 'an equal event', 'nothing'),
});

it('among nodes that started together, early events keep their times if every member will deliver them', () => {
  const property = fc.property(seconds, ({ hasMetNewNode, how, eventTime, atSecond }) => {
    const scene = new Scene({ eventSlots });
    emit(scene, crowd(2), true);
    if (hasMetNewNode) meet(scene, 'b', 'joins', { eventTime: 1 });
    const other = { name: 'deploy', payload };
    const events = {
      'other name': [other],
      'other payload': [{ name: 'm2', payload: null }],
      'an equal event': [other, { name: 'm2', payload }],
      nothing: null,
    }[atSecond];
    const slots = [null, { time: 1, events: [other] }, { time: 2, events }];
    meet(scene, 'c', how, { eventTime, events: slots });
    scene.advance(3_000);
    const isSafe = how === 'gossip' || atSecond.startsWith('other');
    const keeps = hasMetNewNode && eventTime <= 15 && isSafe;
    const times = gossiped(scene).map((text) => Number(text.split('@')[1]));
    const kinds = times.map((time) => (time >= eventTime ? 'new' : time));
    expect(kinds).toEqual(keeps ? [1, 2] : ['new', 'new']);
  });
  fc.assert(property, { numRuns: cases(2_000) });
});

const discoveries = fc.record({
  emitted: fc.constantFrom('alone', 'in the first join', 'alone', 'later', 'after gossip'),
  afterMs: fc.constantFrom(20_000, 20_000, 300_000, 300_001),
  /** Events that the few new nodes have sent among themselves. */
  busy: fc.constantFrom(0, 0, eventSlots - 3, eventSlots - 2),
  jump: fc.constantFrom(eventSlots, eventSlots + 1, 1_000),
  /** When unknown members appear, counted from the jump. */
  growsMs: fc.constantFrom(-10_001, -10_000, 0, 0, 10_000, 10_001),
});

it('early events are sent once more only if the node finds an older cluster within five minutes', () => {
  const property = fc.property(discoveries, ({ emitted, afterMs, busy, jump, growsMs }) => {
    const scene = new Scene({ eventSlots, probeIntervalMs: 1e7 });
    if (emitted === 'alone') emit(scene, crowd(2), false);
    if (emitted === 'after gossip') scene.meet('b');
    else meet(scene, 'b', 'is joined', { eventTime: 1 });
    if (emitted !== 'alone') emit(scene, crowd(2), emitted === 'in the first join');
    for (let time = 3; time < 3 + busy; time += 1) scene.hear(eventAt(time));
    scene.advance(afterMs + Math.min(0, growsMs));
    scene.clear();
    if (growsMs < 0) scene.meet('c').advance(-growsMs);
    const clock = 3 + busy + jump;
    scene.hear(eventAt(clock - 1), ...(growsMs === 0 ? [alive('c')] : []));
    if (growsMs > 0) {
      scene.advance(growsMs);
      scene.meet('c');
    }
    emit(scene, ['next'], true);
    scene.advance(3_000);
    const isFound = jump > eventSlots && Math.abs(growsMs) <= 10_000;
    const isEarly = emitted === 'alone' || emitted === 'in the first join';
    const isKept = isEarly && afterMs <= 300_000 && 3 + busy <= eventSlots;
    expect(gossiped(scene)).toEqual(isFound && isKept ? numbered(crowd(2), clock) : []);
    expect(scene.outputs('user-event').map(({ event }) => event.name)).toEqual(['deploy', 'next']);
    if (!isFound || !isKept) return;
    expect(
      new Set(
        scene
          .sent('user-event')
          .filter(({ name }) => name === 'next')
          .map(({ time }) => time),
      ).size,
    ).toBe(1);
  });
  fc.assert(property, { numRuns: cases(4_000) });
});

it('a lone node keeps its latest events, as many as the gossip queue holds', () => {
  const property = fc.property(
    fc.integer({ min: 3, max: 6 }),
    fc.constantFrom(1, 50),
    (count, eventTime) => {
      const scene = new Scene({ broadcastQueueMax: 4 });
      emit(scene, crowd(count), false);
      meet(scene, 'b', 'is joined', { eventTime });
      scene.advance(15_000);
      expect(gossiped(scene)).toEqual(numbered(crowd(count), eventTime).slice(-4));
      // The node itself has delivered the dropped events, so it misses only those of the cluster.
      expect(scene.outputs('events-missed')).toHaveLength(Number(eventTime > 1));
      expect(lastReply(scene)?.events?.filter((slot) => slot !== null)).toHaveLength(
        Math.min(count, 4),
      );
    },
  );
  fc.assert(property, { numRuns: cases(300) });
});
