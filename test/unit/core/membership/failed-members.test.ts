/** A node keeps looking for failed members, with bounded effort, and sends its state only to the member that it means. */

import { expect, it } from 'vitest';
import { pendingMax } from '../../../../src/core/membership/failed-members.ts';
import { longGoneMs } from '../../../../src/model/members/long-gone.ts';
import { addressOf, alive, aliveWith, crowd } from '../../../support/engine/messages.ts';
import { Harness } from '../../../support/engine/harness.ts';

/** Only the reconnects contact a failed member. */
const quiet = { gossipToTheDeadMs: 0, reconnectIntervalMs: 1_000 };

function fail(harness: Harness, names: readonly string[]): void {
  for (const name of names) {
    harness.kill(name);
    harness.advance(1);
  }
  harness.clear();
}

function attempts(harness: Harness, name: string): number {
  const address = addressOf(name);
  return harness.dialled('ping', address).length + harness.sends('ping', address).length;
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
    const harness = Harness.withPeers(quiet).meet(...crowd(live - 1), ...names, 'y');
    harness.make('y', 'left');
    fail(harness, names);
    harness.advance(500);
    const rounds = 60;
    const totals = names.map(() => 0);
    for (let round = 0; round < rounds; round += 1) {
      harness.clear();
      harness.advance(1_000);
      const tried = names.map((name) => attempts(harness, name));
      for (const [index, count] of tried.entries()) totals[index] = Number(totals[index]) + count;
      const sum = tried.reduce((one, other) => one + other);
      expect(sum).toBeLessThanOrEqual(most);
      expect(sum).toBeGreaterThanOrEqual(least);
      expect(harness.dialled('ping')).toHaveLength(Math.min(1, sum));
      expect(attempts(harness, 'y')).toBe(0);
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
    const harness = Harness.withPeers({ ...quiet, ...timing }).meet('x');
    fail(harness, ['x']);
    if (replacement === 'a new member') harness.meet('b');
    else if (replacement !== 'none') {
      harness.peers.host('stranger', 'answers', addressOf('x'));
      harness.peers.reply = () => replacement;
    }
    harness.advance(3.5 * reconnectIntervalMs);
    harness.peers.reply = () => 'closed';
    harness.peers.host(holder, 'answers', addressOf('x'));
    harness.clear();
    harness.advance(100 * reconnectIntervalMs, () => attempts(harness, 'x') > 0);
    harness.advance(10);
    expect(harness.dialled('ping')).toHaveLength(isByUdp ? 0 : 1);
    expect(harness.dialled('push-pull', addressOf('x'))).toHaveLength(holder === 'x' ? 1 : 0);
    expect(harness.notes('trying to reconnect')).toHaveLength(isLongGone ? 0 : 1);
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
    const harness = Harness.withPeers(quiet).meet('x', 'y');
    if (isTcpOnly) harness.peers.host('x', 'only-tcp');
    harness.advance(6_000);
    fail(harness, ['x']);
    if (isRemoved) {
      harness.command({ kind: 'force-leave', name: 'x', prune: true });
      harness.hear('w', alive('x', 2));
      harness.kill('x', 2);
      harness.advance(1);
    }
    fail(harness, ['y']);
    harness.advance(2_000);
    harness.clear();
    harness.advance(1_000);
    expect(attempts(harness, 'x')).toBe(1);
    expect(harness.dialled('ping', addressOf('x'))).toHaveLength(dials);
  },
);

it.each([1, 2, 5, 12])(
  'a node does not look for one of %i failed members at the address of a live one',
  (failed) => {
    const names = crowd(failed, 'x');
    const harness = Harness.withPeers(quiet).meet(...names);
    fail(harness, names);
    harness.peers.host('b', 'answers', addressOf('x1'));
    harness.hear('w', aliveWith('b', { address: addressOf('x1') }));
    harness.clear();
    harness.advance(20_000);
    expect(harness.dialled('ping', addressOf('x1'))).toEqual([]);
    expect(harness.sends('ping').filter(({ node }) => node === 'x1')).toEqual([]);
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
    const harness = Harness.withPeers({ probeIntervalMs: 1e7 }).meet('x');
    fail(harness, ['x']);
    harness.advance(5_000, () => harness.sends('ping').length === pings);
    expect(harness.sends('dead')).toEqual([]);
    for (const { sequence } of harness.sends('ping')) {
      for (let ack = 0; ack < acks; ack += 1)
        harness.hear('w', { kind: 'ack', sequence, payload: null });
    }
    expect(harness.sends('dead', addressOf('x'))).toHaveLength(gossips);
  },
);

it('a node awaits the acks of its latest pings to failed members, and forgets earlier ones', () => {
  const names = crowd(16, 'x');
  const harness = Harness.withPeers(quiet).meet(...names);
  fail(harness, names);
  harness.clear();
  harness.advance(20_000);
  for (const age of [pendingMax + 1, pendingMax]) {
    const sequence = harness.sends('ping').at(-age)?.sequence ?? 0;
    harness.hear('w', { kind: 'ack', sequence, payload: null });
    expect(harness.dialled('push-pull')).toHaveLength(pendingMax + 1 - age);
  }
});
