/** The order of probes, and how long an ignored ping counts. */

import { expect, it } from 'vitest';
import { addressOf, alive, crowd } from '../../../support/engine/scene-messages.ts';
import { Scene } from '../../../support/engine/scene.ts';

it.each([
  { size: 2, returns: true },
  { size: 2, returns: false },
  { size: 3, returns: true },
  { size: 3, returns: false },
  { size: 6, returns: true },
  { size: 6, returns: false },
])('a node probes each live member once in every round: %j', ({ size, returns }) => {
  const scene = new Scene({ gossipToTheDeadMs: 1_000 }).meet(...crowd(size));
  scene.make('m1', 'left');
  // After two rounds, SWIM has forgotten the member.
  if (!returns) scene.advance(2_000 * size + 2_000);
  scene.host('m1', 'answers');
  scene.hear(alive('m1', { incarnation: 2 }));
  scene.advance(1_000 * size + 1_000);
  scene.clear();
  scene.advance(10_000 * size);
  const counts = crowd(size).map((name) => scene.sent('ping', addressOf(name)).length);
  expect(Math.min(...counts)).toBeGreaterThanOrEqual(8);
  expect(Math.max(...counts)).toBeLessThanOrEqual(11);
});

it.each([0, 1, 500, 1_000])(
  'pings that a member ignored before its refutation do not confirm a dead message %i ms after it',
  (afterMs) => {
    const scene = new Scene().meet('x', ...crowd(4));
    scene.host('x', 'silent');
    scene.make('x', 'suspect');
    scene.advance(3_500);
    scene.host('x', 'answers');
    scene.hear(alive('x', { incarnation: 2 }));
    scene.advance(afterMs);
    scene.hear({ kind: 'dead', node: 'x', incarnation: 2, from: 'm1' });
    scene.advance(2_000);
    expect(scene.facts('node-failed')).toEqual([]);
  },
);

it('nodes that learn of the same members do not all probe them in the same order', () => {
  const orders = [0, 1, 2].map((seed) => {
    const scene = new Scene({}, seed).meet(...crowd(9));
    scene.advance(9_000);
    return scene
      .sent('ping')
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
  const scene = new Scene().meet('x', ...crowd(4));
  const at = scene.now + afterMs;
  scene.host('x', 'silent');
  for (const from of accusers) scene.hear({ kind: 'suspect', node: 'x', incarnation: 1, from });
  scene.advance(30_000);
  expect(scene.facts('node-failed')).toMatchObject([{ name: 'x', at }]);
});
