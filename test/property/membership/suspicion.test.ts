/** A member fails only if its latest suspicion has lasted for its whole timeout. An earlier suspicion has no effect. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { cases } from '../../support/runner/cases.ts';
import { alive, crowd } from '../../support/engine/messages.ts';
import { Harness } from '../../support/engine/harness.ts';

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

function suspect(harness: Harness, accusers: readonly string[]): void {
  const incarnation = harness.member('x')?.incarnation ?? 0;
  for (const from of accusers) harness.hear('w', { kind: 'suspect', node: 'x', incarnation, from });
}

function refute(harness: Harness): void {
  harness.hear('w', alive('x', (harness.member('x')?.incarnation ?? 0) + 1));
}

it('a member that refutes each suspicion in time never fails, and is not accused afterwards', async () => {
  await fc.assert(
    fc.property(rounds, (scenario) => {
      const harness = Harness.withPeers().meet('x', ...crowd(4));
      for (const { accusers, refutedAfterMs, pauseMs } of scenario) {
        suspect(harness, accusers);
        harness.advance(refutedAfterMs);
        expect(harness.status('x')).toBe('suspect');
        refute(harness);
        harness.clear();
        harness.advance(pauseMs);
        expect(harness.status('x')).toBe('alive');
        expect([...harness.sends('suspect'), ...harness.sends('dead')]).toEqual([]);
      }
    }),
    { numRuns: cases(400) },
  );
});

it('a silent member fails after the whole timeout of its latest suspicion, which more accusers shorten', async () => {
  await fc.assert(
    fc.property(rounds, ([last, ...earlier]) => {
      const harness = Harness.withPeers().meet('x', ...crowd(4));
      for (const { accusers, refutedAfterMs, pauseMs } of earlier) {
        suspect(harness, accusers);
        harness.advance(refutedAfterMs);
        refute(harness);
        harness.advance(pauseMs);
      }
      // The node's own probes would make it an accuser anyway.
      const accusations = [...(last?.accusers ?? []), 'a'];
      const accusers = [...new Set(accusations)].slice(0, 3);
      const [suspectedAt, timeoutMs] = [harness.now, timeoutsMs[accusers.length - 1] ?? 0];
      harness.peers.host('x', 'silent');
      suspect(harness, accusations);
      harness.advance(timeoutMs - 1);
      expect(harness.status('x')).toBe('suspect');
      // The node may need one probe interval to verify the failure.
      harness.advance(1 + harness.options.probeIntervalMs);
      const lastedMs = Number(harness.member('x')?.goneSince) - suspectedAt;
      const cause = { kind: 'suspicion-timeout', accusers, suspectedAt, timeoutMs: lastedMs };
      expect(harness.facts('node-failed')).toMatchObject([{ name: 'x', from: 'a', cause }]);
      harness.advance(1_000);
      expect(harness.sends('dead')[0]).toMatchObject({ node: 'x', from: 'a' });
      expect(harness.engine.stats().measures.suspicionsUnconfirmed).toBe(
        accusers.length < 3 ? 1 : 0,
      );
    }),
    { numRuns: cases(400) },
  );
});

it('a node that is cut off tells nobody that the other members have failed', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 3, max: 6 }), fc.nat(), (size, seed) => {
      const harness = Harness.withPeers({}, seed).meet(...crowd(size));
      for (const name of crowd(size)) harness.peers.host(name, 'silent');
      harness.advance(60_000, () => harness.engine.stats().isCutOff === true);
      harness.advance(120_000, () => harness.engine.stats().failed > 0);
      harness.advance(1_000);
      expect(harness.engine.stats().failed).toBeGreaterThan(0);
      expect(harness.sends('dead')).toEqual([]);
    }),
    { numRuns: cases(50) },
  );
});
