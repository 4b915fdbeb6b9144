/** Requests stay in the preferred zone while it has enough healthy instances. */

import { expect, it } from 'vitest';

import { Router } from '../../../../src/clients/routing/router.ts';
import type { Upstream } from '../../../../src/clients/routing/upstream.ts';
import { resolveClientOptions } from '../../../../src/clients/client-options.ts';
import type { ZonePreferenceOptions } from '../../../../src/clients/balancing/zone-preference.ts';
import { seededRandom } from '../../../../src/utils/random.ts';
import { FakeRegistry, instanceAt } from '../../../support/fakes/fake-registry.ts';

const host = 'log.service.folkmoot';

/** The percentage of requests that go to zone `a`, which has ten instances; `b` has five. */
function inZoneA(healthy: number, preferZone: string | ZonePreferenceOptions): number {
  const random = seededRandom(5);
  const registry = new FakeRegistry();
  registry.random = random;
  registry.set(
    Array.from({ length: 15 }, (_, at) =>
      instanceAt({
        port: at + 1,
        zone: at < 10 ? 'a' : 'b',
        status: at >= healthy && at < 10 ? 'critical' : 'passing',
      }),
    ),
  );
  const options = resolveClientOptions({ preferZone });
  const upstream = new Router(registry.asRegistry(), options, () => 0, random).upstreamOf(
    host,
  ) as Upstream;
  const zones = Array.from({ length: 5_000 }, () => upstream.first()?.zone);
  return Math.round(zones.filter((zone) => zone === 'a').length / 50);
}

it('a zone keeps as many requests as its healthy instances can carry with a reserve of two fifths', () => {
  expect([10, 8, 0].map((healthy) => inZoneA(healthy, 'a'))).toEqual([100, 100, 0]);
  expect(Math.abs(inZoneA(5, 'a') - 70)).toBeLessThan(3);
  expect(Math.abs(inZoneA(1, 'a') - 14)).toBeLessThan(3);
  const noReserve = { zone: 'a', overprovisioningFactor: 100 };
  expect(Math.abs(inZoneA(8, noReserve) - 80)).toBeLessThan(3);
});

it('a zone without instances gets no requests', () => {
  expect(inZoneA(10, 'c')).toBeGreaterThan(50);
});
