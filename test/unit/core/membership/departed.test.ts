/** What a node remembers of intents, and of members that are gone. */

import { expect, it } from 'vitest';
import { recentIntentsMax } from '../../../../src/core/membership/recent-intents.ts';
import {
  addressOf,
  alive,
  aliveWith,
  crowd,
  dead,
  entryOf,
  stateOf,
} from '../../../support/engine/messages.ts';
import { Harness } from '../../../support/engine/harness.ts';

it.each([
  { standing: 'alive', isLeavingItself: false },
  { standing: 'alive', isLeavingItself: true },
  { standing: 'suspect', isLeavingItself: false },
  { standing: 'suspect', isLeavingItself: true },
  { standing: 'leaving', isLeavingItself: false },
  { standing: 'leaving', isLeavingItself: true },
  { standing: 'left', isLeavingItself: false },
  { standing: 'left', isLeavingItself: true },
] as const)(
  'a node repeats the leave intent only to a member that stays leaving, so that it can refute: %j',
  ({ standing, isLeavingItself }) => {
    const harness = Harness.withPeers({ reapIntervalMs: 3_000 }).meet('b', 'x');
    harness.make('x', standing);
    harness.advance(2_999);
    if (isLeavingItself) harness.command({ kind: 'leave' });
    harness.clear();
    harness.advance(1);
    const question = { to: addressOf('x'), node: 'x', time: 1, prune: false };
    const asked = harness
      .sends('leave-intent')
      .filter(({ node, to }) => to.ip === addressOf(node).ip);
    expect(asked).toMatchObject(standing === 'leaving' ? [question] : []);
  },
);

it.each([
  { afterMs: 0, isLeave: true, status: 'leaving', statusTime: 7 },
  { afterMs: 3_999, isLeave: true, status: 'leaving', statusTime: 7 },
  { afterMs: 4_000, isLeave: true, status: 'alive', statusTime: 0 },
  { afterMs: 6_000, isLeave: true, status: 'alive', statusTime: 0 },
  { afterMs: 0, isLeave: false, status: 'alive', statusTime: 7 },
  { afterMs: 3_999, isLeave: false, status: 'alive', statusTime: 7 },
  { afterMs: 4_000, isLeave: false, status: 'alive', statusTime: 0 },
] as const)(
  'an intent that arrives before its member is applied unless it has expired: %j',
  ({ afterMs, isLeave, status, statusTime }) => {
    const harness = Harness.withPeers({ reapIntervalMs: 1_000, recentIntentTimeoutMs: 3_000 });
    harness.hear('w', {
      kind: isLeave ? 'leave-intent' : 'join-intent',
      node: 'x',
      time: 7,
      prune: false,
    });
    harness.advance(afterMs);
    harness.meet('x');
    expect(harness.member('x')).toMatchObject({ status, statusTime });
  },
);

it.each([
  { isGossip: true, room: 1, kept: [2, 1, 1, 3] },
  { isGossip: true, room: 0, kept: [2, 0, 1, 3] },
  { isGossip: false, room: 1, kept: [2, 1, 1, 3] },
  { isGossip: false, room: 0, kept: [2, 1, 1, 0] },
])(
  'a full store of intents drops the oldest for gossip, and takes none from a push/pull: %j',
  ({ isGossip, room, kept }) => {
    const harness = Harness.withPeers();
    const names = crowd(recentIntentsMax - room);
    harness.merge(stateOf([], { statusTimes: new Map(names.map((name) => [name, 1])) }));
    harness.hear('w', { kind: 'join-intent', node: 'm1', time: 2 });
    if (isGossip) harness.hear('w', { kind: 'join-intent', node: 'x', time: 3 });
    else harness.merge(stateOf([], { statusTimes: new Map([['x', 3]]) }));
    harness.meet('m1', 'm2', 'm3', 'x');
    const times = ['m1', 'm2', 'm3', 'x'].map((name) => harness.member(name)?.statusTime);
    expect(times).toEqual(kept);
  },
);

it.each([
  { standing: 'left', incarnation: 2, status: 'left' },
  { standing: 'left', incarnation: 3, isRunning: false, status: 'left' },
  { standing: 'left', incarnation: 3, isForgotten: true, status: 'left' },
  { standing: 'left', incarnation: 3, isElsewhere: true, status: 'left' },
  { standing: 'left', incarnation: 2, isForgotten: true, isElsewhere: true, status: 'left' },
  { standing: 'left', incarnation: 4, status: 'alive' },
  { standing: 'left', incarnation: 4, isForgotten: true, isElsewhere: true, status: 'alive' },
  // The node pings at most once in a gossip interval.
  { standing: 'left', incarnation: 3, gapsMs: [10, 10], status: 'left', pings: 1 },
  { standing: 'left', incarnation: 3, gapsMs: [10, 200], status: 'left', pings: 2 },
  {
    standing: 'left',
    incarnation: 3,
    isRunning: false,
    gapsMs: [200, 200],
    status: 'left',
    pings: 3,
  },
  { standing: 'failed', incarnation: 3, status: 'failed' },
  { standing: 'failed', incarnation: 4, status: 'alive' },
  { standing: 'failed', incarnation: 2, isForgotten: true, status: 'alive' },
  { standing: 'failed', incarnation: 3, isElsewhere: true, status: 'alive' },
])(
  'a member that has left returns only with a higher incarnation, and is told so if it runs: %j',
  ({
    standing,
    incarnation,
    isForgotten,
    isElsewhere,
    isRunning = true,
    gapsMs = [],
    status,
    pings = 1,
  }) => {
    const harness = Harness.withPeers({ gossipToTheDeadMs: 1_000, reconnectIntervalMs: 1e6 }).meet(
      'b',
      'x',
    );
    harness.hear('w', alive('x', 3));
    if (standing === 'left')
      harness.hear('w', { kind: 'leave-intent', node: 'x', time: 1, prune: false });
    harness.hear('w', dead('x', 3, 'x'));
    if (isForgotten) harness.advance(6_000);
    expect(harness.member('x')?.nodeState).toBe(isForgotten ? 'unknown' : 'left');
    const address = addressOf(isElsewhere ? 'y' : 'x');
    harness.peers.host('x', isRunning ? 'answers' : 'refuses', address);
    harness.clear();
    const said = aliveWith('x', { incarnation, address });
    harness.merge(stateOf([entryOf(said)]));
    expect(harness.status('x')).toBe(status);
    if (status !== 'left') return;
    for (const gapMs of gapsMs) {
      harness.advance(gapMs);
      harness.hear('w', said);
    }
    harness.advance(10);
    expect(harness.sends('ping', address)).toHaveLength(pings);
    const told = harness.sends('dead', address).map((each) => [each.node, each.incarnation]);
    expect(told).toEqual(Array.from({ length: isRunning ? pings : 0 }, () => ['x', 3]));
  },
);

it.each([
  { isPruned: true, isForgotten: true },
  { isPruned: true, isForgotten: false },
  { isPruned: false, isForgotten: true },
  { isPruned: false, isForgotten: false },
])(
  'a tombstone ends with the return or the removal of its member: %j',
  ({ isPruned, isForgotten }) => {
    const harness = Harness.withPeers({ gossipToTheDeadMs: 1_000 }).meet('b', 'x');
    const leave = (incarnation: number, time: number): void =>
      void harness.hear(
        'w',
        { kind: 'leave-intent', node: 'x', time, prune: false },
        dead('x', incarnation, 'x'),
      );
    leave(5, 1);
    harness.advance(6_000);
    if (isPruned) harness.command({ kind: 'force-leave', name: 'x', prune: true });
    const incarnation = isPruned ? 1 : 8;
    harness.hear('w', alive('x', incarnation));
    leave(incarnation, 9);
    if (isForgotten) harness.advance(6_000);
    harness.hear('w', aliveWith('x', { incarnation, address: addressOf('y') }));
    expect(harness.status('x')).toBe('left');
    harness.hear('w', alive('x', incarnation + 1));
    expect(harness.status('x')).toBe('alive');
  },
);
