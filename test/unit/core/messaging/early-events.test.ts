/** When a node sends the events from before its first join, and with which Lamport times. */

import { describe, expect, it } from 'vitest';
import type { SerfState } from '../../../../src/model/messages/serf-message.ts';
import { codec } from '../../../../src/wire/codec.ts';
import {
  addressOf,
  alive,
  crowd,
  entryOf,
  eventAt,
  stateOf,
} from '../../../support/engine/messages.ts';
import { Harness } from '../../../support/engine/harness.ts';

const eventSlots = 16;
const payload = Uint8Array.of(1);

function emit(harness: Harness, names: readonly string[], isDuringFirstJoin: boolean): void {
  for (const name of names)
    harness.command({
      kind: 'user-event',
      name,
      payload,
      coalesce: false,
      isSeeking: isDuringFirstJoin,
    });
}

/** The node's own events in its gossip, each with its time. */
function gossiped(harness: Harness): string[] {
  const own = harness.sends('user-event').filter(({ name }) => name.startsWith('m'));
  const sorted = own.toSorted((one, other) => Number(one.time) - Number(other.time));
  return [...new Set(sorted.map(({ name, time }) => `${name}@${time}`))];
}

const numbered = (names: readonly string[], from: number): string[] =>
  names.map((name, index) => `${name}@${from + index}`);

function meet(harness: Harness, name: string, how: string, state: Partial<SerfState>): void {
  harness.peers.host(name, 'answers');
  const message = stateOf([entryOf(alive(name))], { ...state, join: true });
  if (how === 'is joined') return void harness.merge(message);
  if (how === 'gossip')
    return void harness.hear('w', alive(name), eventAt(Number(state.eventTime) - 1));
  harness.peers.reply = () => message;
  harness.command({ kind: 'join', targets: [addressOf(name)], ignoreOld: false });
  return harness.advance(harness.peers.roundTripMs);
}

function lastReply(harness: Harness): SerfState | undefined {
  const { message } = harness.outputsOf('stream-reply').at(-1) ?? {};
  const state = message?.kind === 'push-pull' ? codec.decodeSerf(message.userState) : undefined;
  return state?.ok === true && state.value.kind === 'serf-state' ? state.value : undefined;
}

describe.each(['joins', 'is joined'])('if a node %s', (how) => {
  it.each([
    { eventTime: 1, delayMs: 1_000 },
    { count: 1, eventTime: 1, aloneMs: 9_990, delayMs: 1_000 },
    { eventTime: 1, aloneMs: 10_000, delayMs: 0 },
    { eventTime: 1, isDuringFirstJoin: false, delayMs: 0 },
    { eventTime: 1, next: 'emits in its join', delayMs: 1_000 },
    { eventTime: 1, next: 'emits', delayMs: 500 },
    { eventTime: 1, next: 'leaves', delayMs: 500 },
    { count: 6, eventTime: 2, delayMs: 0 },
    { eventTime: 5, isDuringFirstJoin: false, next: 'emits', delayMs: 0 },
    { count: 6, eventTime: 5, next: 'emits in its join', delayMs: 0 },
    { count: 1, eventTime: 100, aloneMs: 10_000, next: 'leaves', delayMs: 0 },
  ])(
    'early events continue the clock of the cluster, and wait a probe interval only among new nodes: %j',
    ({ count = 2, eventTime, isDuringFirstJoin = true, aloneMs = 0, next = 'waits', delayMs }) => {
      const harness = Harness.withPeers({ eventSlots });
      const names = crowd(count);
      emit(harness, names, isDuringFirstJoin);
      harness.advance(aloneMs);
      meet(harness, 'b', how, { eventTime });
      const metAt = harness.now;
      const waits = delayMs > 0;
      const reply = lastReply(harness);
      const offered = reply && [
        reply.eventTime,
        reply.events?.filter((slot) => slot !== null).length,
      ];
      const ready = waits ? [1, 0] : [eventTime + count, count];
      expect(offered).toEqual(how === 'is joined' ? ready : undefined);
      harness.advance(500);
      expect(gossiped(harness)).toHaveLength(waits ? 0 : count);
      if (next === 'leaves') harness.command({ kind: 'leave' });
      else if (next !== 'waits') {
        names.push('more');
        emit(harness, ['more'], next !== 'emits');
      }
      harness.advance(20_000);
      expect(harness.sends('user-event')[0]?.at).toBe(metAt + delayMs);
      expect(gossiped(harness)).toEqual(numbered(names, eventTime));
      expect(harness.outputsOf('user-event').map(({ event }) => event.name)).toEqual(names);
      expect(harness.engine.clocks.eventTime).toBe(eventTime + names.length);
      // The cluster has none of its old events to offer, which the node reports once.
      expect(harness.outputsOf('events-missed')).toHaveLength(Number(eventTime > 1));
    },
  );
});

it.each([
  // With the clock at 15, the first event lags by exactly seven eighths of the window.
  { how: 'joins', eventTime: 15, keeps: true },
  { how: 'joins', eventTime: 16, keeps: false },
  { how: 'is joined', eventTime: 15, keeps: true },
  { how: 'is joined', eventTime: 16, keeps: false },
  { how: 'gossip', eventTime: 15, keeps: true },
  { how: 'gossip', eventTime: 16, keeps: false },
  { how: 'joins', eventTime: 5, atSecond: 'other payload', keeps: true },
  { how: 'joins', eventTime: 5, atSecond: 'an equal event', keeps: false },
  { how: 'joins', eventTime: 5, atSecond: 'nothing', keeps: false },
  { how: 'is joined', eventTime: 5, atSecond: 'other payload', keeps: true },
  { how: 'is joined', eventTime: 5, atSecond: 'an equal event', keeps: false },
  { how: 'is joined', eventTime: 5, atSecond: 'nothing', keeps: false },
  { hasMetNewNode: false, how: 'joins', eventTime: 5, keeps: false },
  { hasMetNewNode: false, how: 'is joined', eventTime: 5, keeps: false },
  { hasMetNewNode: false, how: 'gossip', eventTime: 5, keeps: false },
])(
  'among nodes that started together, early events keep their times if every member will deliver them: %j',
  ({ hasMetNewNode = true, how, eventTime, atSecond = 'other name', keeps }) => {
    const harness = Harness.withPeers({ eventSlots });
    emit(harness, crowd(2), true);
    if (hasMetNewNode) meet(harness, 'b', 'joins', { eventTime: 1 });
    const other = { name: 'deploy', payload };
    const events =
      {
        'other name': [other],
        'other payload': [{ name: 'm2', payload: null }],
        'an equal event': [other, { name: 'm2', payload }],
        nothing: null,
      }[atSecond] ?? null;
    const slots = [null, { time: 1, events: [other] }, { time: 2, events }];
    meet(harness, 'c', how, { eventTime, events: slots });
    harness.advance(3_000);
    const times = gossiped(harness).map((text) => Number(text.split('@')[1]));
    const kinds = times.map((time) => (time >= eventTime ? 'new' : time));
    expect(kinds).toEqual(keeps ? [1, 2] : ['new', 'new']);
  },
);

it.each([
  { emitted: 'alone', isResent: true },
  { emitted: 'in the first join', isResent: true },
  { emitted: 'later', isResent: false },
  { emitted: 'after gossip', isResent: false },
  { afterMs: 300_000, isResent: true },
  { afterMs: 300_001, isResent: false },
  { emitted: 'in the first join', afterMs: 300_001, isResent: false },
  // Events that the few new nodes have sent among themselves.
  { busy: eventSlots - 3, isResent: true },
  { busy: eventSlots - 2, isResent: false },
  { jump: eventSlots, isResent: false },
  { jump: eventSlots + 1, isResent: true },
  // When unknown members appear, counted from the jump of the clock.
  { growsMs: -10_001, isResent: false },
  { growsMs: -10_000, isResent: true },
  { growsMs: 10_000, isResent: true },
  { growsMs: 10_001, isResent: false },
  { afterMs: 300_000, growsMs: 10_000, isResent: true },
])(
  'early events are sent once more only if the node finds an older cluster within five minutes: %j',
  ({ emitted = 'alone', afterMs = 20_000, busy = 0, jump = 1_000, growsMs = 0, isResent }) => {
    const harness = Harness.withPeers({ eventSlots, probeIntervalMs: 1e7 });
    if (emitted === 'alone') emit(harness, crowd(2), false);
    if (emitted === 'after gossip') harness.meet('b');
    else meet(harness, 'b', 'is joined', { eventTime: 1 });
    if (emitted !== 'alone') emit(harness, crowd(2), emitted === 'in the first join');
    for (let time = 3; time < 3 + busy; time += 1) harness.hear('w', eventAt(time));
    harness.advance(afterMs + Math.min(0, growsMs));
    harness.clear();
    if (growsMs < 0) harness.meet('c').advance(-growsMs);
    const clock = 3 + busy + jump;
    harness.hear('w', eventAt(clock - 1), ...(growsMs === 0 ? [alive('c')] : []));
    if (growsMs > 0) {
      harness.advance(growsMs);
      harness.meet('c');
    }
    emit(harness, ['next'], true);
    harness.advance(3_000);
    expect(gossiped(harness)).toEqual(isResent ? numbered(crowd(2), clock) : []);
    expect(harness.outputsOf('user-event').map(({ event }) => event.name)).toEqual([
      'deploy',
      'next',
    ]);
    if (!isResent) return;
    expect(
      new Set(
        harness
          .sends('user-event')
          .filter(({ name }) => name === 'next')
          .map(({ time }) => time),
      ).size,
    ).toBe(1);
  },
);

it.each([
  { count: 3, eventTime: 1 },
  { count: 3, eventTime: 50 },
  { count: 4, eventTime: 1 },
  { count: 4, eventTime: 50 },
  { count: 6, eventTime: 1 },
  { count: 6, eventTime: 50 },
])(
  'a lone node keeps its latest events, as many as the gossip queue holds: %j',
  ({ count, eventTime }) => {
    const harness = Harness.withPeers({ broadcastQueueMax: 4 });
    emit(harness, crowd(count), false);
    meet(harness, 'b', 'is joined', { eventTime });
    harness.advance(15_000);
    expect(gossiped(harness)).toEqual(numbered(crowd(count), eventTime).slice(-4));
    // The node itself has delivered the dropped events, so it misses only those of the cluster.
    expect(harness.outputsOf('events-missed')).toHaveLength(Number(eventTime > 1));
    expect(lastReply(harness)?.events?.filter((slot) => slot !== null)).toHaveLength(
      Math.min(count, 4),
    );
  },
);
