/** A node that leaves tells its intent before its departure, waits no longer than it must, and answers each call. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { directLeaveMs } from '../../../src/core/membership/leaving.ts';
import { cases } from '../../support/cases.ts';
import { addressOf, crowd, dead } from './messages.ts';
import { Scene } from './scene.ts';
import type { Call } from './scene.ts';

const leavePropagateDelayMs = 700;

function leave(scene: Scene, isQuick: boolean, againAfterMs = 0): { call: Call; leftAt: number } {
  const { memberTime } = scene.engine.clocks;
  scene.clear();
  const call = scene.command({ kind: 'leave', isQuick });
  scene.advance(againAfterMs, () => call.result !== undefined);
  const again = scene.command({ kind: 'leave' });
  scene.advance(20_000, () => call.result !== undefined);
  expect(call.result).toMatchObject({ ok: true, value: { kind: 'leave' } });
  expect(again).toMatchObject({ result: call.result, at: call.at });
  expect(scene.command({ kind: 'leave' }).result).toEqual(call.result);
  expect(scene.engine.localState).toBe('left');
  expect(scene.member('a')).toMatchObject({ status: 'left', nodeState: 'left' });
  expect(scene.engine.clocks.memberTime).toBe(memberTime + 1);
  for (const intent of scene.sent('leave-intent'))
    expect([intent.node, intent.time, intent.prune]).toEqual(['a', memberTime, false]);
  expect(scene.sent('leave-intent', addressOf('a'))).toEqual([]);
  expect(scene.facts('node-left').filter(({ name }) => name === 'a')).toHaveLength(1);
  return { call, leftAt: scene.member('a')?.nodeStateSince ?? 0 };
}

const small = fc.record({
  size: fc.constantFrom(1, 2, 5, 5, 63),
  isQuick: fc.boolean(),
  hasSilent: fc.boolean(),
  roundTripMs: fc.constantFrom(1, 30),
  againAfterMs: fc.constantFrom(0, 60, 5_000),
});

it('in a small cluster, each member hears the intent directly, and the departure after all have acked', () => {
  const property = fc.property(small, ({ size, isQuick, hasSilent, roundTripMs, againAfterMs }) => {
    const scene = new Scene({ leavePropagateDelayMs }).meet(...crowd(size), 'x');
    scene.make('x', 'left');
    scene.advance(4_000);
    scene.roundTripMs = roundTripMs;
    if (hasSilent) scene.host(`m${size}`, 'silent');
    const startedAt = scene.now;
    const { call, leftAt } = leave(scene, isQuick, againAfterMs);
    const acksMs = hasSilent ? (isQuick ? 80 : 200) : roundTripMs;
    expect(leftAt).toBe(startedAt + acksMs + directLeaveMs);
    for (const name of crowd(size)) {
      expect(scene.sent('leave-intent', addressOf(name))[0]?.at).toBe(startedAt);
      const times = scene.sent('dead', addressOf(name)).map(({ at }) => at - leftAt);
      expect(times[0]).toBe(0);
      // A process that ends at once cannot gossip, so it repeats its messages.
      expect(times).toEqual(
        expect.arrayContaining(isQuick ? [directLeaveMs, 2 * directLeaveMs] : []),
      );
    }
    expect(scene.sent('dead', addressOf('x'))).toEqual([]);
    const lastGossipAt = scene.sent('dead').at(-1)?.at ?? 0;
    expect(call.at).toBe(
      isQuick ? leftAt + 2 * directLeaveMs : lastGossipAt + leavePropagateDelayMs,
    );
    expect(call.result).toMatchObject({ value: { complete: true } });
  });
  fc.assert(property, { numRuns: cases(400) });
});

it('in a large cluster, the departure follows the gossip of the intent, or its timeout', () => {
  const property = fc.property(fc.boolean(), fc.boolean(), (isQuick, isTimedOut) => {
    const broadcastTimeoutMs = isTimedOut ? 50 : 5_000;
    const scene = new Scene({ leavePropagateDelayMs, broadcastTimeoutMs }).meet(...crowd(65));
    scene.advance(4_000);
    const startedAt = scene.now;
    const { call, leftAt } = leave(scene, isQuick);
    const lastOf = (kind: 'dead' | 'leave-intent'): number => scene.sent(kind).at(-1)?.at ?? 0;
    expect(leftAt).toBe((isTimedOut ? startedAt + 50 : lastOf('leave-intent')) + 200);
    expect(scene.sent('dead')[0]).toMatchObject({ node: 'a', from: 'a', at: leftAt });
    expect(scene.sent('dead').length).toBeLessThan(64);
    const spreadAt = isTimedOut ? leftAt + 50 : lastOf('dead');
    expect(call.at).toBe(spreadAt + (isQuick ? 0 : leavePropagateDelayMs));
    expect(call.result).toMatchObject({ value: { complete: !isTimedOut } });
  });
  fc.assert(property, { numRuns: cases(150) });
});

it('a leave is incomplete if the gossip of the departure times out', () => {
  const property = fc.property(fc.integer({ min: 1, max: 5 }), (size) => {
    const scene = new Scene({ gossipNodes: 0, broadcastTimeoutMs: 100 }).meet(...crowd(size));
    expect(leave(scene, false).call.result).toMatchObject({ value: { complete: false } });
  });
  fc.assert(property, { numRuns: cases(30) });
});

it('a leave ends at once if nobody is left to tell', () => {
  const sizes = fc.constantFrom(0, 1, 3, 65);
  const property = fc.property(sizes, fc.constantFrom(0, 20, 50), (size, afterMs) => {
    const scene = new Scene().meet(...crowd(size));
    const call = scene.command({ kind: 'leave' });
    if (size > 0) scene.advance(afterMs);
    scene.hear(...crowd(size).map((name) => dead(name, 1, name)));
    scene.advance(0);
    expect(call.result).toEqual({ ok: true, value: { kind: 'leave', complete: true } });
    expect(scene.status('a')).toBe('left');
  });
  fc.assert(property, { numRuns: cases(400) });
});
