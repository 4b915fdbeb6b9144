/** The order of probes, and how long an ignored ping counts. */

import { expect, it } from 'vitest';
import { addressOf, alive, crowd } from '../../../support/engine/messages.ts';
import { Harness } from '../../../support/engine/harness.ts';

it.each([
  { size: 2, returns: true },
  { size: 2, returns: false },
  { size: 3, returns: true },
  { size: 3, returns: false },
  { size: 6, returns: true },
  { size: 6, returns: false },
])('a node probes each live member once in every round: %j', ({ size, returns }) => {
  const harness = Harness.withPeers({ gossipToTheDeadMs: 1_000 }).meet(...crowd(size));
  harness.make('m1', 'left');
  // After two rounds, SWIM has forgotten the member.
  if (!returns) harness.advance(2_000 * size + 2_000);
  harness.peers.host('m1', 'answers');
  harness.hear('w', alive('m1', 2));
  harness.advance(1_000 * size + 1_000);
  harness.clear();
  harness.advance(10_000 * size);
  const counts = crowd(size).map((name) => harness.sends('ping', addressOf(name)).length);
  expect(Math.min(...counts)).toBeGreaterThanOrEqual(8);
  expect(Math.max(...counts)).toBeLessThanOrEqual(11);
});

it.each([0, 1, 500, 1_000])(
  'pings that a member ignored before its refutation do not confirm a dead message %i ms after it',
  (afterMs) => {
    const harness = Harness.withPeers().meet('x', ...crowd(4));
    harness.peers.host('x', 'silent');
    harness.make('x', 'suspect');
    harness.advance(3_500);
    harness.peers.host('x', 'answers');
    harness.hear('w', alive('x', 2));
    harness.advance(afterMs);
    harness.hear('w', { kind: 'dead', node: 'x', incarnation: 2, from: 'm1' });
    harness.advance(2_000);
    expect(harness.facts('node-failed')).toEqual([]);
  },
);

it('nodes that learn of the same members do not all probe them in the same order', () => {
  const orders = [0, 1, 2].map((seed) => {
    const harness = Harness.withPeers({}, seed).meet(...crowd(9));
    harness.advance(9_000);
    return harness
      .sends('ping')
      .map(({ node }) => node)
      .join();
  });
  expect(new Set(orders).size).toBeGreaterThan(1);
});

it.each([
  { accusers: ['a', 'm1', 'm2'], afterMs: 4_000 },
  // After these timeouts, the first verification is too old, and a second one takes a probe interval.
  { accusers: ['a', 'm1'], afterMs: 11_381 + 1_000 },
  { accusers: ['a'], afterMs: 24_000 + 1_000 },
])('a silent member that $accusers accuse fails after $afterMs ms', ({ accusers, afterMs }) => {
  const harness = Harness.withPeers().meet('x', ...crowd(4));
  const at = harness.now + afterMs;
  harness.peers.host('x', 'silent');
  for (const from of accusers)
    harness.hear('w', { kind: 'suspect', node: 'x', incarnation: 1, from });
  harness.advance(30_000);
  expect(harness.facts('node-failed')).toMatchObject([{ name: 'x', at }]);
});
