/** A member fails only if its latest suspicion has lasted for its whole timeout. An earlier suspicion has no effect. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { cases } from '../../support/cases.ts';
import { addressOf, alive, crowd } from './messages.ts';
import { Scene } from './scene.ts';

/** The timeouts of the profile `lan` in a cluster of 4 to 10, by the number of accusers. */
const timeoutsMs = [24_000, 11_381, 4_000];

const rounds = fc.array(
  fc.record({
    accusers: fc.array(fc.constantFrom('a', 'm1', 'm2', 'm3'), { minLength: 1, maxLength: 5 }),
    refutedAfterMs: fc.constantFrom(0, 1_000, 3_999),
    pauseMs: fc.constantFrom(0, 500, 3_000, 30_000),
  }),
  { minLength: 1, maxLength: 4 },
);

function suspect(scene: Scene, accusers: readonly string[]): void {
  const incarnation = scene.member('x')?.incarnation ?? 0;
  for (const from of accusers) scene.hear({ kind: 'suspect', node: 'x', incarnation, from });
}

function refute(scene: Scene): void {
  scene.hear(alive('x', { incarnation: (scene.member('x')?.incarnation ?? 0) + 1 }));
}

it('a member that refutes each suspicion in time never fails, and is not accused afterwards', () => {
  fc.assert(
    fc.property(rounds, fc.boolean(), (story, actsAtOnce) => {
      const scene = new Scene({ actsAtOnce }).meet('x', ...crowd(4));
      for (const { accusers, refutedAfterMs, pauseMs } of story) {
        suspect(scene, accusers);
        scene.advance(refutedAfterMs);
        expect(scene.status('x')).toBe('suspect');
        refute(scene);
        scene.clear();
        scene.advance(pauseMs);
        expect(scene.status('x')).toBe('alive');
        expect([...scene.sent('suspect'), ...scene.sent('dead')]).toEqual([]);
      }
    }),
    { numRuns: cases(400) },
  );
});

it('a suspicion lasts for its own timeout, which each of the first three accusers shortens', () => {
  fc.assert(
    fc.property(rounds, ([last, ...earlier]) => {
      const scene = new Scene({ actsAtOnce: true }).meet('x', ...crowd(4));
      for (const { accusers, refutedAfterMs, pauseMs } of earlier) {
        suspect(scene, accusers);
        scene.advance(refutedAfterMs);
        refute(scene);
        scene.advance(pauseMs);
      }
      const accusers = [...new Set(last?.accusers)].slice(0, 3);
      const [suspectedAt, timeoutMs] = [scene.now, timeoutsMs[accusers.length - 1] ?? 0];
      suspect(scene, last?.accusers ?? []);
      scene.advance(timeoutMs + 1_000);
      const cause = { kind: 'suspicion-timeout', accusers, suspectedAt, timeoutMs };
      expect(scene.facts('node-failed')).toMatchObject([
        { name: 'x', from: 'a', at: suspectedAt + timeoutMs, cause },
      ]);
      expect(scene.sent('dead')[0]).toMatchObject({ node: 'x', from: 'a' });
      expect(scene.engine.stats().measures.suspicionsUnconfirmed).toBe(accusers.length < 3 ? 1 : 0);
    }),
    { numRuns: cases(400) },
  );
});

it('a node that is cut off spreads its verdicts only as suspicions', () => {
  fc.assert(
    fc.property(fc.integer({ min: 3, max: 6 }), fc.nat(), (size, seed) => {
      const scene = new Scene({}, seed).meet(...crowd(size));
      for (const name of crowd(size)) scene.host(name, 'silent');
      scene.advance(60_000, () => scene.engine.stats().isCutOff === true);
      scene.advance(120_000, () => scene.engine.stats().failed > 0);
      scene.advance(1_000);
      expect(scene.engine.stats().failed).toBeGreaterThan(0);
      expect(scene.sent('dead')).toEqual([]);
    }),
    { numRuns: cases(50) },
  );
});

it('a node probes each live member once in every round', () => {
  fc.assert(
    fc.property(fc.integer({ min: 2, max: 6 }), fc.boolean(), fc.nat(), (size, returns, seed) => {
      const scene = new Scene({ gossipToTheDeadMs: 1_000 }, seed).meet(...crowd(size));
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
    }),
    { numRuns: cases(200) },
  );
});

it('a silence before a refutation does not count for a later verdict', () => {
  const property = fc.property(fc.nat(1_000), (afterMs) => {
    const scene = new Scene().meet('x', ...crowd(4));
    scene.host('x', 'silent');
    suspect(scene, ['m1']);
    scene.advance(3_500);
    scene.host('x', 'answers');
    refute(scene);
    scene.advance(afterMs);
    scene.hear({ kind: 'dead', node: 'x', incarnation: 2, from: 'm1' });
    scene.advance(2_000);
    expect(scene.facts('node-failed')).toEqual([]);
  });
  fc.assert(property, { numRuns: cases(50) });
});

it('nodes that learn of the same members do not all probe them in the same order', () => {
  const property = fc.property(fc.nat(1e6), (seed) => {
    const orders = [0, 1, 2].map((offset) => {
      const scene = new Scene({}, seed + offset).meet(...crowd(9));
      scene.advance(9_000);
      return scene
        .sent('ping')
        .map(({ node }) => node)
        .join();
    });
    expect(new Set(orders).size).toBeGreaterThan(1);
  });
  fc.assert(property, { numRuns: cases(30) });
});
