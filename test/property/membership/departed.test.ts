/** A member that is gone stays listed for its timeout, and only a new process of it returns. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { recentIntentsMax } from '../../../src/core/membership/recent-intents.ts';
import { cases } from '../../support/cases.ts';
import { addressOf, alive, crowd, dead, entryOf, stateOf } from './messages.ts';
import { Scene } from './scene.ts';

const timeouts = fc.constantFrom(
  { reconnectTimeoutMs: 5_000, tombstoneTimeoutMs: 9_000 },
  { reconnectTimeoutMs: 9_000, tombstoneTimeoutMs: 5_000 },
);

const departure = fc.record({
  standing: fc.constantFrom('failed', 'left'),
  keepMs: fc.constantFrom(undefined, undefined, 3_000, 12_000),
  returnsEarly: fc.constantFrom(false, false, true),
  afterMs: fc.constantFrom(0, 1, 400),
});

it('a member that is gone is removed at the first check after its timeout, and counted until then', () => {
  const property = fc.property(
    fc.array(departure, { minLength: 1, maxLength: 3 }),
    timeouts,
    (lives, ages) => {
      const scene = new Scene({ ...ages, reapIntervalMs: 1_000 }).meet('b', 'x');
      for (const [index, { standing, keepMs, returnsEarly, afterMs }] of lives.entries()) {
        const incarnation = index + 1;
        scene.host('x', 'answers');
        scene.hear(alive('x', { incarnation }));
        expect(scene.member('x')).toMatchObject({ status: 'alive', goneSince: undefined });
        scene.advance(afterMs);
        scene.clear();
        if (standing === 'left')
          scene.hear({ kind: 'leave-intent', node: 'x', time: incarnation, prune: false });
        scene.kill('x', incarnation);
        const goneSince = scene.now;
        expect(scene.member('x')).toMatchObject({ goneSince, nodeStateSince: goneSince });
        expect(scene.engine.stats()).toMatchObject({
          members: 3,
          failed: 0,
          left: 0,
          [standing]: 1,
        });
        if (keepMs !== undefined) scene.command({ kind: 'keep-gone', name: 'x', forMs: keepMs });
        if (returnsEarly) continue;
        scene.advance(14_000);
        const timeoutMs =
          keepMs ?? (standing === 'left' ? ages.tombstoneTimeoutMs : ages.reconnectTimeoutMs);
        const at = Math.floor((goneSince + timeoutMs) / 1_000) * 1_000 + 1_000;
        const reason = standing === 'left' ? 'tombstone-timeout' : 'failed-timeout';
        const cause = { kind: 'expiry', afterMs: timeoutMs };
        expect(scene.facts('member-reaped')).toMatchObject([{ name: 'x', at, reason, cause }]);
        expect(scene.engine.stats()).toMatchObject({ members: 2, failed: 0, left: 0 });
      }
    },
  );
  fc.assert(property, { numRuns: cases(800) });
});

it('a node asks each running member that is listed as leaving, so that it can refute', () => {
  const standings = fc.constantFrom('alive', 'suspect', 'leaving', 'left');
  const property = fc.property(standings, fc.boolean(), (standing, isLeavingItself) => {
    const scene = new Scene({ reapIntervalMs: 3_000 }).meet('b', 'x');
    scene.make('x', standing);
    scene.advance(2_999);
    if (isLeavingItself) scene.command({ kind: 'leave' });
    scene.clear();
    scene.advance(1);
    const question = { to: addressOf('x'), node: 'x', time: 1, prune: false };
    const asked = scene.sent('leave-intent').filter(({ node, to }) => to.ip === addressOf(node).ip);
    expect(asked).toMatchObject(standing === 'leaving' ? [question] : []);
  });
  fc.assert(property, { numRuns: cases(400) });
});

it('an intent that overtakes its member counts until it expires', () => {
  const waits = fc.constantFrom(0, 3_999, 4_000, 6_000);
  const property = fc.property(waits, fc.boolean(), (afterMs, isLeave) => {
    const scene = new Scene({ reapIntervalMs: 1_000, recentIntentTimeoutMs: 3_000 });
    scene.hear({
      kind: isLeave ? 'leave-intent' : 'join-intent',
      node: 'x',
      time: 7,
      prune: false,
    });
    scene.advance(afterMs);
    scene.meet('x');
    const counts = afterMs < 4_000;
    const status = counts && isLeave ? 'leaving' : 'alive';
    expect(scene.member('x')).toMatchObject({ status, statusTime: counts ? 7 : 0 });
  });
  fc.assert(property, { numRuns: cases(400) });
});

it('a full store of intents drops the oldest for gossip, and takes none from a push/pull', () => {
  const property = fc.property(fc.boolean(), fc.nat(1), (isGossip, room) => {
    const scene = new Scene();
    const names = crowd(recentIntentsMax - room);
    scene.merge(stateOf([], { statusTimes: new Map(names.map((name) => [name, 1])) }));
    scene.hear({ kind: 'join-intent', node: 'm1', time: 2 });
    if (isGossip) scene.hear({ kind: 'join-intent', node: 'x', time: 3 });
    else scene.merge(stateOf([], { statusTimes: new Map([['x', 3]]) }));
    scene.meet('m1', 'm2', 'm3', 'x');
    const times = ['m1', 'm2', 'm3', 'x'].map((name) => scene.member(name)?.statusTime);
    expect(times).toEqual([2, isGossip && room === 0 ? 0 : 1, 1, isGossip || room > 0 ? 3 : 0]);
  });
  fc.assert(property, { numRuns: cases(150) });
});

const returns = fc.record({
  standing: fc.constantFrom('left', 'left', 'failed'),
  isForgotten: fc.boolean(),
  incarnation: fc.constantFrom(2, 3, 4),
  isRunning: fc.boolean(),
  isElsewhere: fc.boolean(),
  gapsMs: fc.array(fc.constantFrom(10, 200), { maxLength: 2 }),
});

it('old news revives no member that has left, and a process that does run is told of its tombstone', () => {
  const property = fc.property(returns, (drawn) => {
    const { standing, isForgotten, incarnation, isRunning, isElsewhere, gapsMs } = drawn;
    const scene = new Scene({ gossipToTheDeadMs: 1_000, reconnectIntervalMs: 1e6 }).meet('b', 'x');
    scene.hear(alive('x', { incarnation: 3 }));
    if (standing === 'left') scene.hear({ kind: 'leave-intent', node: 'x', time: 1, prune: false });
    scene.hear(dead('x', 3, 'x'));
    if (isForgotten) scene.advance(6_000);
    expect(scene.member('x')?.nodeState).toBe(isForgotten ? 'unknown' : 'left');
    const address = addressOf(isElsewhere ? 'y' : 'x');
    scene.host('x', isRunning ? 'answers' : 'refuses', address);
    scene.clear();
    const said = alive('x', { incarnation, address });
    scene.merge(stateOf([entryOf(said)]));
    const isBack = incarnation > 3 || (standing === 'failed' && (isForgotten || isElsewhere));
    expect(scene.status('x')).toBe(isBack ? 'alive' : standing);
    if (isBack || standing === 'failed') return;
    for (const gapMs of gapsMs) {
      scene.advance(gapMs);
      scene.hear(said);
    }
    scene.advance(10);
    // The node pings at most once in a gossip interval.
    const pings = 1 + gapsMs.filter((gapMs) => gapMs === 200).length;
    expect(scene.sent('ping', address)).toHaveLength(pings);
    const told = scene.sent('dead', address).map((each) => [each.node, each.incarnation]);
    expect(told).toEqual(Array.from({ length: isRunning ? pings : 0 }, () => ['x', 3]));
  });
  fc.assert(property, { numRuns: cases(2_000) });
});

it('a tombstone ends with the return or the removal of its member', () => {
  const property = fc.property(fc.boolean(), fc.boolean(), (isPruned, isForgotten) => {
    const scene = new Scene({ gossipToTheDeadMs: 1_000 }).meet('b', 'x');
    const leave = (incarnation: number, time: number): void =>
      scene.hear(
        { kind: 'leave-intent', node: 'x', time, prune: false },
        dead('x', incarnation, 'x'),
      );
    leave(5, 1);
    scene.advance(6_000);
    if (isPruned) scene.command({ kind: 'force-leave', name: 'x', prune: true });
    const incarnation = isPruned ? 1 : 8;
    scene.hear(alive('x', { incarnation }));
    leave(incarnation, 9);
    if (isForgotten) scene.advance(6_000);
    scene.hear(alive('x', { incarnation, address: addressOf('y') }));
    expect(scene.status('x')).toBe('left');
    scene.hear(alive('x', { incarnation: incarnation + 1 }));
    expect(scene.status('x')).toBe('alive');
  });
  fc.assert(property, { numRuns: cases(200) });
});
