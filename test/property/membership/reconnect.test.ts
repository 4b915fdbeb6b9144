/** A node keeps looking for failed members, with bounded effort, and sends its state only to the member that it means. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { pendingMax } from '../../../src/core/membership/failed-members.ts';
import { longGoneMs } from '../../../src/model/long-gone.ts';
import { cases } from '../../support/cases.ts';
import { addressOf, alive, crowd } from './messages.ts';
import { Scene } from './scene.ts';

/** Only the reconnects contact a failed member. */
const quiet = { gossipToTheDeadMs: 0, reconnectIntervalMs: 1_000 };

function fail(scene: Scene, names: readonly string[]): void {
  for (const name of names) {
    scene.kill(name);
    scene.advance(1);
  }
  scene.clear();
}

function attempts(scene: Scene, name: string): number {
  const address = addressOf(name);
  return scene.dialled('ping', address).length + scene.sent('ping', address).length;
}

it('each live node makes its share of the attempts, and prefers the latest failures', () => {
  const sizes = fc.record({ live: fc.constantFrom(1, 1, 2, 3), failed: fc.constantFrom(1, 3, 20) });
  const property = fc.property(sizes, fc.nat(), ({ live, failed }, seed) => {
    const names = crowd(failed, 'x');
    const scene = new Scene(quiet, seed).meet(...crowd(live - 1), ...names, 'y');
    scene.make('y', 'left');
    fail(scene, names);
    scene.advance(500);
    const rounds = 60;
    const totals = names.map(() => 0);
    for (let round = 0; round < rounds; round += 1) {
      scene.clear();
      scene.advance(1_000);
      const tried = names.map((name) => attempts(scene, name));
      for (const [index, count] of tried.entries()) totals[index] = Number(totals[index]) + count;
      const sum = tried.reduce((one, other) => one + other);
      expect(sum).toBeLessThanOrEqual(Math.min(16, Math.ceil(failed / live)));
      expect(sum).toBeGreaterThanOrEqual(Math.min(16, Math.floor(failed / live)));
      expect(scene.dialled('ping')).toHaveLength(Math.min(1, sum));
      expect(attempts(scene, 'y')).toBe(0);
    }
    expect(Math.min(...totals)).toBeGreaterThan(0);
    expect(Math.min(...totals.slice(-4))).toBeGreaterThanOrEqual(live === 1 ? rounds : 1);
  });
  fc.assert(property, { numRuns: cases(200) });
});

const returns = fc.record({
  isLongGone: fc.boolean(),
  replacement: fc.constantFrom('none', 'a new member', 'undecryptable', 'remote-error', 'closed'),
  holder: fc.constantFrom('x', 'x', 'stranger'),
});

it('a node opens a connection unless the member is long gone and replaced, and then pings it first', () => {
  const property = fc.property(returns, ({ isLongGone, replacement, holder }) => {
    const reconnectIntervalMs = isLongGone ? longGoneMs / 3 : 1_000;
    const timing = { reconnectIntervalMs, probeIntervalMs: 100_000, reapIntervalMs: 1e7 };
    const scene = new Scene({ ...quiet, ...timing }).meet('x');
    fail(scene, ['x']);
    if (replacement === 'a new member') scene.meet('b');
    else if (replacement !== 'none') {
      scene.host('stranger', 'answers', addressOf('x'));
      scene.reply = () => replacement;
    }
    scene.advance(3.5 * reconnectIntervalMs);
    scene.reply = () => 'closed';
    scene.host(holder, 'answers', addressOf('x'));
    scene.clear();
    scene.advance(100 * reconnectIntervalMs, () => attempts(scene, 'x') > 0);
    scene.advance(10);
    const isByUdp = isLongGone && replacement !== 'none' && replacement !== 'closed';
    expect(scene.dialled('ping')).toHaveLength(isByUdp ? 0 : 1);
    expect(scene.dialled('push-pull', addressOf('x'))).toHaveLength(holder === 'x' ? 1 : 0);
    expect(scene.notes('trying to reconnect')).toHaveLength(isLongGone ? 0 : 1);
  });
  fc.assert(property, { numRuns: cases(1_000) });
});

it('a member that answered only over TCP is looked for over TCP, until it is removed', () => {
  const property = fc.property(fc.boolean(), fc.boolean(), (isTcpOnly, isRemoved) => {
    const scene = new Scene(quiet).meet('x', 'y');
    if (isTcpOnly) scene.host('x', 'only-tcp');
    scene.advance(6_000);
    fail(scene, ['x']);
    if (isRemoved) {
      scene.command({ kind: 'force-leave', name: 'x', prune: true });
      scene.hear(alive('x', { incarnation: 2 }));
      scene.kill('x', 2);
      scene.advance(1);
    }
    fail(scene, ['y']);
    scene.advance(2_000);
    scene.clear();
    scene.advance(1_000);
    expect(attempts(scene, 'x')).toBe(1);
    expect(scene.dialled('ping', addressOf('x'))).toHaveLength(Number(isTcpOnly && !isRemoved));
  });
  fc.assert(property, { numRuns: cases(200) });
});

it('a node does not look for a failed member at the address of a live one', () => {
  const property = fc.property(fc.integer({ min: 1, max: 12 }), fc.nat(), (failed, seed) => {
    const names = crowd(failed, 'x');
    const scene = new Scene(quiet, seed).meet(...names);
    fail(scene, names);
    scene.host('b', 'answers', addressOf('x1'));
    scene.hear(alive('b', { address: addressOf('x1') }));
    scene.clear();
    scene.advance(20_000);
    expect(scene.dialled('ping', addressOf('x1'))).toEqual([]);
    expect(scene.sent('ping').filter(({ node }) => node === 'x1')).toEqual([]);
  });
  fc.assert(property, { numRuns: cases(100) });
});

it('a member that was just declared failed gets gossip only if it answers, once for each ping', () => {
  const property = fc.property(fc.integer({ min: 1, max: 3 }), fc.nat(2), (pings, acks) => {
    const scene = new Scene({ probeIntervalMs: 1e7 }).meet('x');
    fail(scene, ['x']);
    scene.advance(5_000, () => scene.sent('ping').length === pings);
    expect(scene.sent('dead')).toEqual([]);
    for (const { sequence } of scene.sent('ping')) {
      for (let ack = 0; ack < acks; ack += 1) scene.hear({ kind: 'ack', sequence, payload: null });
    }
    expect(scene.sent('dead', addressOf('x'))).toHaveLength(acks > 0 ? pings : 0);
  });
  fc.assert(property, { numRuns: cases(300) });
});

it('a node awaits the acks of its latest pings to failed members, and forgets earlier ones', () => {
  const property = fc.property(fc.nat(), (seed) => {
    const names = crowd(16, 'x');
    const scene = new Scene(quiet, seed).meet(...names);
    fail(scene, names);
    scene.clear();
    scene.advance(20_000);
    for (const age of [pendingMax + 1, pendingMax]) {
      const sequence = scene.sent('ping').at(-age)?.sequence ?? 0;
      scene.hear({ kind: 'ack', sequence, payload: null });
      expect(scene.dialled('push-pull')).toHaveLength(pendingMax + 1 - age);
    }
  });
  fc.assert(property, { numRuns: cases(20) });
});
