/** A member fails only if its latest suspicion has lasted for its whole timeout. An earlier suspicion has no effect. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { cases } from '../../support/runner/cases.ts';
import { alive, crowd } from '../../support/engine/scene-messages.ts';
import { Scene } from '../../support/engine/scene.ts';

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

it('a member that refutes each suspicion in time never fails, and is not accused afterwards', async () => {
  await fc.assert(
    fc.property(rounds, (story) => {
      const scene = new Scene().meet('x', ...crowd(4));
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

it('a silent member fails after the whole timeout of its latest suspicion, which more accusers shorten', async () => {
  await fc.assert(
    fc.property(rounds, ([last, ...earlier]) => {
      const scene = new Scene().meet('x', ...crowd(4));
      for (const { accusers, refutedAfterMs, pauseMs } of earlier) {
        suspect(scene, accusers);
        scene.advance(refutedAfterMs);
        refute(scene);
        scene.advance(pauseMs);
      }
      // The node's own probes would make it an accuser anyway.
      const accusations = [...(last?.accusers ?? []), 'a'];
      const accusers = [...new Set(accusations)].slice(0, 3);
      const [suspectedAt, timeoutMs] = [scene.now, timeoutsMs[accusers.length - 1] ?? 0];
      scene.host('x', 'silent');
      suspect(scene, accusations);
      scene.advance(timeoutMs - 1);
      expect(scene.status('x')).toBe('suspect');
      // The node may need one probe interval to verify the failure.
      scene.advance(1 + scene.options.probeIntervalMs);
      const lastedMs = Number(scene.member('x')?.goneSince) - suspectedAt;
      const cause = { kind: 'suspicion-timeout', accusers, suspectedAt, timeoutMs: lastedMs };
      expect(scene.facts('node-failed')).toMatchObject([{ name: 'x', from: 'a', cause }]);
      scene.advance(1_000);
      expect(scene.sent('dead')[0]).toMatchObject({ node: 'x', from: 'a' });
      expect(scene.engine.stats().measures.suspicionsUnconfirmed).toBe(accusers.length < 3 ? 1 : 0);
    }),
    { numRuns: cases(400) },
  );
});

it('a node that is cut off tells nobody that the other members have failed', async () => {
  await fc.assert(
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
