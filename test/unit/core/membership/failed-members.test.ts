/** A node keeps looking for failed members, with bounded effort, and sends its state only to the member that it means. */

import { expect, it } from 'vitest';
import { pendingMax } from '../../../../src/core/membership/failed-members.ts';
import { longGoneMs } from '../../../../src/model/members/long-gone.ts';
import { addressOf, alive, crowd } from '../../../support/engine/scene-messages.ts';
import { Scene } from '../../../support/engine/scene.ts';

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

it.each([
  { live: 1, failed: 1, least: 1, most: 1 },
  { live: 1, failed: 3, least: 3, most: 3 },
  { live: 1, failed: 20, least: 16, most: 16 },
  { live: 2, failed: 1, least: 0, most: 1 },
  { live: 2, failed: 3, least: 1, most: 2 },
  { live: 2, failed: 20, least: 10, most: 10 },
  { live: 3, failed: 1, least: 0, most: 1 },
  { live: 3, failed: 3, least: 1, most: 1 },
  { live: 3, failed: 20, least: 6, most: 7 },
])(
  'each live node makes its share of the reconnects, and prefers the latest failures: %j',
  ({ live, failed, least, most }) => {
    const names = crowd(failed, 'x');
    const scene = new Scene(quiet).meet(...crowd(live - 1), ...names, 'y');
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
      expect(sum).toBeLessThanOrEqual(most);
      expect(sum).toBeGreaterThanOrEqual(least);
      expect(scene.dialled('ping')).toHaveLength(Math.min(1, sum));
      expect(attempts(scene, 'y')).toBe(0);
    }
    expect(Math.min(...totals)).toBeGreaterThan(0);
    expect(Math.min(...totals.slice(-4))).toBeGreaterThanOrEqual(live === 1 ? rounds : 1);
  },
);

it.each([
  { isLongGone: false, replacement: 'none', holder: 'x', isByUdp: false },
  { isLongGone: false, replacement: 'none', holder: 'stranger', isByUdp: false },
  { isLongGone: false, replacement: 'a new member', holder: 'x', isByUdp: false },
  { isLongGone: false, replacement: 'undecryptable', holder: 'x', isByUdp: false },
  { isLongGone: false, replacement: 'remote-error', holder: 'x', isByUdp: false },
  { isLongGone: true, replacement: 'none', holder: 'x', isByUdp: false },
  { isLongGone: true, replacement: 'closed', holder: 'x', isByUdp: false },
  { isLongGone: true, replacement: 'closed', holder: 'stranger', isByUdp: false },
  { isLongGone: true, replacement: 'a new member', holder: 'x', isByUdp: true },
  { isLongGone: true, replacement: 'a new member', holder: 'stranger', isByUdp: true },
  { isLongGone: true, replacement: 'undecryptable', holder: 'x', isByUdp: true },
  { isLongGone: true, replacement: 'remote-error', holder: 'x', isByUdp: true },
] as const)(
  'a node looks for a failed member over TCP, but over UDP if it is long gone and was replaced: %j',
  ({ isLongGone, replacement, holder, isByUdp }) => {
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
    expect(scene.dialled('ping')).toHaveLength(isByUdp ? 0 : 1);
    expect(scene.dialled('push-pull', addressOf('x'))).toHaveLength(holder === 'x' ? 1 : 0);
    expect(scene.notes('trying to reconnect')).toHaveLength(isLongGone ? 0 : 1);
  },
);

it.each([
  { isTcpOnly: true, isRemoved: false, dials: 1 },
  { isTcpOnly: true, isRemoved: true, dials: 0 },
  { isTcpOnly: false, isRemoved: false, dials: 0 },
  { isTcpOnly: false, isRemoved: true, dials: 0 },
])(
  'a member that answered only over TCP is looked for over TCP, until it is removed: %j',
  ({ isTcpOnly, isRemoved, dials }) => {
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
    expect(scene.dialled('ping', addressOf('x'))).toHaveLength(dials);
  },
);

it.each([1, 2, 5, 12])(
  'a node does not look for one of %i failed members at the address of a live one',
  (failed) => {
    const names = crowd(failed, 'x');
    const scene = new Scene(quiet).meet(...names);
    fail(scene, names);
    scene.host('b', 'answers', addressOf('x1'));
    scene.hear(alive('b', { address: addressOf('x1') }));
    scene.clear();
    scene.advance(20_000);
    expect(scene.dialled('ping', addressOf('x1'))).toEqual([]);
    expect(scene.sent('ping').filter(({ node }) => node === 'x1')).toEqual([]);
  },
);

it.each([
  { pings: 1, acks: 0, gossips: 0 },
  { pings: 1, acks: 1, gossips: 1 },
  { pings: 1, acks: 2, gossips: 1 },
  { pings: 3, acks: 0, gossips: 0 },
  { pings: 3, acks: 1, gossips: 3 },
  { pings: 3, acks: 2, gossips: 3 },
])(
  'a member that was just declared failed gets gossip only if it answers, once for each ping: %j',
  ({ pings, acks, gossips }) => {
    const scene = new Scene({ probeIntervalMs: 1e7 }).meet('x');
    fail(scene, ['x']);
    scene.advance(5_000, () => scene.sent('ping').length === pings);
    expect(scene.sent('dead')).toEqual([]);
    for (const { sequence } of scene.sent('ping')) {
      for (let ack = 0; ack < acks; ack += 1) scene.hear({ kind: 'ack', sequence, payload: null });
    }
    expect(scene.sent('dead', addressOf('x'))).toHaveLength(gossips);
  },
);

it('a node awaits the acks of its latest pings to failed members, and forgets earlier ones', () => {
  const names = crowd(16, 'x');
  const scene = new Scene(quiet).meet(...names);
  fail(scene, names);
  scene.clear();
  scene.advance(20_000);
  for (const age of [pendingMax + 1, pendingMax]) {
    const sequence = scene.sent('ping').at(-age)?.sequence ?? 0;
    scene.hear({ kind: 'ack', sequence, payload: null });
    expect(scene.dialled('push-pull')).toHaveLength(pendingMax + 1 - age);
  }
});
