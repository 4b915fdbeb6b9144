import { describe, expect, it } from 'vitest';
import type { DriverStats } from '../../../../src/workers/runtime.ts';
import { LifetimeStats } from '../../../../src/workers/supervision/lifetime-stats.ts';

/** Those numbers that matter here, of an engine that has sent so many packets, and as much of everything else. */
function statsAt(count: number): DriverStats {
  const stats = {
    members: 3,
    packetsSent: count,
    probes: count,
    pausedMsMax: count,
    drops: { late: count },
    wireDrops: count > 1 ? { checksum: count } : {},
    catalogue: { owners: 2, pulls: count },
    measures: {
      claimsAlive: count,
      probeMs: { count, latest: [count] },
      probeTimes: { limits: [1], counts: [count, 0], sum: count },
    },
  };
  return stats as unknown as DriverStats;
}

describe('the statistics of a runtime', () => {
  it('equal those of its engine until the first restart', () => {
    const lifetime = new LifetimeStats();
    const instance = {};
    lifetime.of(instance, statsAt(2));
    expect(lifetime.of(instance, statsAt(5))).toEqual(statsAt(5));
  });

  it('add the last known counts of earlier engines', () => {
    const lifetime = new LifetimeStats();
    lifetime.of({}, statsAt(5));
    lifetime.of({}, statsAt(2));
    const instance = {};
    lifetime.of(instance, statsAt(0));
    expect(lifetime.of(instance, statsAt(1))).toMatchObject({
      members: 3,
      packetsSent: 8,
      probes: 8,
      pausedMsMax: 5,
      drops: { late: 8 },
      wireDrops: { checksum: 7 },
      catalogue: { owners: 2, pulls: 8 },
      measures: {
        claimsAlive: 8,
        probeMs: { count: 8, latest: [1] },
        probeTimes: { limits: [1], counts: [8, 0], sum: 8 },
      },
    });
  });
});
