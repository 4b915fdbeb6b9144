/** In every combination of the options that choose an instance, each option keeps its promise. */

import * as fc from 'fast-check';
import { beforeEach, expect, it, vi } from 'vitest';

import type { ClientOptions } from '../../../src/clients/client-options.ts';
import type { ServiceInstance } from '../../../src/registry/api.ts';
import { errorsOf, percent, play, shareOf } from '../../support/clients/fleet.ts';
import { cases } from '../../support/runner/cases.ts';

const strategies = [
  'load-aware',
  'random',
  'round-robin',
  'weighted',
  'zone-first',
  'rendezvous',
] as const;

// `rendezvous` warns, because the simulated callers pass their keys without the option.
beforeEach(() => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  return () => warn.mockRestore();
});

const scenarios = fc.record({
  options: fc.record(
    {
      strategy: fc.constantFrom(...strategies),
      outlierDetection: fc.boolean(),
      slowStart: fc.boolean(),
      preferZone: fc.constantFrom('a', 'nowhere'),
      retryBudget: fc.boolean(),
      healthy: fc.constantFrom(true, 'passing' as const),
      minHealthy: fc.constantFrom(0, 1),
    },
    { requiredKeys: [] },
  ),
  inZone: fc.integer({ min: 1, max: 3 }),
  outside: fc.integer({ min: 3, max: 5 }),
  failing: fc.constantFrom('none', 'one', 'zone', 'all'),
  isKeyed: fc.constantFrom(false, false, true),
  /** Further instances, which the option `where` rejects. Without any, the option is not set. */
  rejected: fc.array(
    fc.record({
      zone: fc.constantFrom('a', 'a', 'b'),
      weight: fc.constantFrom(1, 100),
      checks: fc.constantFrom([], [], [{ name: 'http', status: 'critical' as const }]),
    }),
    { maxLength: 4 },
  ),
  seed: fc.nat(),
});

it('with any options, calls avoid failing and rejected instances, stay in their zone, and reach the owners of their keys', async () => {
  await fc.assert(
    fc.property(
      scenarios,
      async ({ options: drawn, inZone, outside, failing, isKeyed, rejected, seed }) => {
        const where = ({ meta }: ServiceInstance) => meta['canary'] === undefined;
        const options: ClientOptions = { ...drawn, ...(rejected.length > 0 && { where }) };
        const count = inZone + outside;
        const failingCount = { none: 0, one: 1, zone: inZone, all: count }[failing];
        const serving = Array.from({ length: count }, (_, at) => ({
          zone: at < inZone ? 'a' : 'b',
        }));
        const scenario = {
          seed,
          seconds: 6,
          perSecond: 100,
          instances: [
            ...serving,
            { zone: 'a', port: count + 1, mode: 'draining' as const },
            ...rejected.map((one) => ({ ...one, meta: new Map([['canary', 'yes']]) })),
          ],
          refuses: (instance: number) => (instance < failingCount ? 503 : undefined),
          keyOf: (index: number) => (isKeyed ? `key ${index % 50}` : undefined),
        };
        const all = await play(scenario, options);
        const calls = all.filter(({ at }) => at > 2_000);
        const { strategy = 'load-aware', outlierDetection = false, preferZone } = options;
        const isAware = !isKeyed && ['load-aware', 'rendezvous', 'zone-first'].includes(strategy);
        const isZoned = preferZone === 'a';

        const isProtected = isAware || (outlierDetection && (isZoned || failingCount === 1));
        const isMoved = isZoned || (outlierDetection && failing !== 'none');
        const isAlike = failing === 'none' || failing === 'all';
        // The draining instance counts as an unhealthy member of the zone.
        const staying = Math.min(100, (140 * inZone) / (inZone + 1));
        const inOwnZone = percent(calls, ({ instance }) => instance < inZone);
        const owners = new Set(all.map(({ key, instance }) => `${key} ${instance}`));
        const leastShare = Math.min(...serving.map((_, index) => shareOf(calls, index)));
        const faults = {
          'a draining instance got calls': shareOf(all, count) > 0,
          'a rejected instance got calls': all.some(({ instance }) => instance > count),
          'calls kept failing': isProtected && failing !== 'all' && errorsOf(calls) >= 2,
          'calls left a healthy zone': isZoned && failing === 'none' && inOwnZone < staying - 12,
          'a key had two owners':
            isKeyed && !(outlierDetection && failing !== 'none') && owners.size !== 50,
          'an instance was shunned': !isKeyed && !isMoved && isAlike && leastShare < 45 / count,
        };
        expect(Object.entries(faults).filter(([, isFound]) => isFound)).toEqual([]);
      },
    ),
    { numRuns: cases(80) },
  );
});

it('with any options, equal instances get equal shares, also just after a fault of all has ended', async () => {
  const faults = fc.constantFrom('none', 'closed', 'errors', 'slow');
  await fc.assert(
    fc.property(scenarios, faults, async ({ options, inZone, outside, seed }, fault) => {
      const zones = Array.from({ length: inZone + 1 + outside }, (_, at) =>
        at <= inZone ? 'a' : 'b',
      );
      const has = (kind: string, now: number) => fault === kind && now > 1_000 && now < 2_000;
      const all = await play(
        {
          seed,
          seconds: 7,
          instances: zones.map((zone) => ({ zone })),
          isClosed: (_, now) => has('closed', now),
          refuses: (_, now) => (has('errors', now) ? 503 : undefined),
          takes: (_, cost, now) => (has('slow', now) ? 10 : 1) * cost,
        },
        {
          ...options,
          outlierDetection: options.outlierDetection === true && {
            baseEjectionTimeMs: 1_000,
            maxEjectionTimeMs: 1_000,
          },
        },
      );
      const calls = all.filter(({ at }) => at > (options.outlierDetection ? 3_000 : 2_200));
      const pools = options.preferZone === 'a' ? ['a', 'b'] : ['ab'];
      for (const pool of pools) {
        const shares = zones.flatMap((zone, at) => (pool.includes(zone) ? shareOf(calls, at) : []));
        expect(Math.max(...shares) - Math.min(...shares)).toBeLessThan(fault === 'none' ? 2 : 10);
      }
    }),
    { numRuns: cases(60) },
  );
});
