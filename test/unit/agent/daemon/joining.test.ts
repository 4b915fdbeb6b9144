/** What an agent logs while it retries a join, and when it gives up. */

import { queryObjects } from 'node:v8';

import { describe, expect, it } from 'vitest';

import type { JoinPlan } from '../../../../src/agent/config/resolve-joins.ts';
import { joinUntilItWorks, withSeeds } from '../../../../src/agent/daemon/joining.ts';
import type { RetrySetting } from '../../../../src/agent/daemon/joining.ts';
import type { SeedStats } from '../../../../src/node/api.ts';
import type { SeedStage } from '../../../../src/node/internals.ts';
import { resolveOptions } from '../../../../src/node/options/options.ts';

interface Scenario {
  /** The retry intervals that begin before another member is known. */
  readonly failures: number;
  readonly retriesMax: number;
  readonly isListed?: boolean;
  readonly source?: Partial<SeedStats>;
}

const down = {
  address: 'a',
  dialled: undefined,
  reason: 'refused',
  text: 'connection refused',
  remedy: 'Start it.',
} as const;

function fixture({
  failures,
  retriesMax,
  isListed = false,
  source = { failures: [down] },
}: Scenario) {
  const lines: string[] = [];
  const waits: number[] = [];
  const note = (_: object, text: string): void => {
    lines.push(text);
  };
  let meet = (_stage: SeedStage): void => undefined;
  const met = new Promise<SeedStage>((resolve) => {
    meet = resolve;
  });
  const counts = { lookUps: 1, lookUpFailures: 0, joins: 1, joinFailures: 0, addressCount: 0 };
  const setting: RetrySetting = {
    seeder: {
      isListed,
      stats: [{ source: 'addresses', ...counts, addresses: [], failures: [], ...source }],
      reached: async (stage) => (stage === 'met' ? met : failures === 0 ? 'met' : 'tried'),
    },
    log: { debug: note, info: note, warn: note, error: note },
    plan: { retriesMax, retryIntervalMs: 30_000, replay: true },
    signal: new AbortController().signal,
    pause: async (ms) => {
      if (waits.push(ms) < failures) return;
      meet('met');
      await new Promise(() => undefined);
    },
  };
  return { setting, lines, waits };
}

describe('a join that is tried until it works', () => {
  it('logs failures once in each interval, and a success at once', async () => {
    const { setting, lines, waits } = fixture({ failures: 2, retriesMax: 0 });
    expect(await joinUntilItWorks(setting)).toBe(true);
    expect(waits).toEqual([30_000, 30_000]);
    expect(lines).toEqual([
      'Joining cluster...(replay: true)',
      'Join failed: a: connection refused. Start it, retrying in 30s',
      'Join failed: a: connection refused. Start it, retrying in 30s',
      'Join completed. Synced with 1 initial agents',
    ]);
  });

  it('keeps nothing of its attempts while it stays alone', async () => {
    const attempts = 5_000;
    const { setting } = fixture({ failures: Infinity, retriesMax: attempts });
    const before = queryObjects(Promise, { format: 'count' });
    await joinUntilItWorks(setting);
    expect(queryObjects(Promise, { format: 'count' }) - before).toBeLessThan(attempts / 10);
    // This use keeps the seeder in memory, as the node does.
    expect(await setting.seeder.reached('tried')).toBe('tried');
  });

  it('says nothing of failures if a seed answers at once', async () => {
    const { setting, lines } = fixture({ failures: 0, retriesMax: 0 });
    expect(await joinUntilItWorks(setting)).toBe(true);
    expect(lines.at(1)).toBe('Join completed. Synced with 1 initial agents');
  });

  it('names the source that has failed', async () => {
    const source = { source: 'exec=aws', error: 'the command ended with exit code 1' };
    const { setting, lines } = fixture({ failures: 1, retriesMax: 0, source });
    await joinUntilItWorks(setting);
    expect(lines).toContain(
      'Join failed: exec=aws: the command ended with exit code 1, retrying in 30s',
    );
  });

  it('is given up after one failure more than was allowed, as in Serf', async () => {
    const { setting, lines, waits } = fixture({ failures: 9, retriesMax: 1 });
    expect(await joinUntilItWorks(setting)).toBe(false);
    expect(waits).toHaveLength(1);
    expect(lines.at(-1)).toBe('maximum retry join attempts made, exiting');
  });

  it('does not end the first agent of a cluster, which is on the list itself', async () => {
    const { setting, lines, waits } = fixture({
      failures: 9,
      retriesMax: 2,
      isListed: true,
      source: {},
    });
    expect(await joinUntilItWorks(setting)).toBe(true);
    expect(waits).toHaveLength(2);
    expect(lines).toContain(
      'Join failed: nobody but this agent itself was reached, retrying in 30s',
    );
    expect(lines.at(-1)).toBe('maximum retry join attempts made, going on without others');
  });

  it('ends when the agent does', async () => {
    const { setting } = fixture({ failures: 9, retriesMax: 0 });
    const pause = (): Promise<void> => Promise.reject(new Error('stopped'));
    await expect(joinUntilItWorks({ ...setting, pause })).rejects.toThrow('stopped');
  });
});

it.each([
  { replay: false, snapshot: undefined, ignores: true },
  { replay: true, snapshot: undefined, ignores: false },
  { replay: false, snapshot: 'members', ignores: false },
])(
  'a rejoin ignores old events: $ignores, with replay $replay and snapshot $snapshot',
  ({ replay, snapshot, ignores }) => {
    const options = resolveOptions({ bind: '127.0.0.1:0', ...(snapshot && { snapshot }) });
    const plan = { start: [], retry: [], replay } as unknown as JoinPlan;
    expect(withSeeds(options, plan).runtime.engine.rejoinIgnoresOld).toBe(ignores);
  },
);

it.each([
  { plan: { retry: ['10.0.0.1'] }, hasDiscovery: false, ignores: true },
  { plan: { start: ['10.0.0.1'] }, hasDiscovery: false, ignores: true },
  { plan: {}, hasDiscovery: true, ignores: true },
  { plan: {}, hasDiscovery: false, ignores: false },
  { plan: { start: ['10.0.0.1'], replay: true }, hasDiscovery: true, ignores: false },
])(
  'a member that dials first brings no old events to an agent that joins by itself: %j',
  ({ plan, hasDiscovery, ignores }) => {
    const whole = { start: [], retry: [], replay: false, ...plan } as unknown as JoinPlan;
    const { engine } = withSeeds(
      resolveOptions({ bind: '127.0.0.1:0' }),
      whole,
      hasDiscovery,
    ).runtime;
    expect(engine.seedsIgnoreOld).toBe(ignores);
  },
);
