/** How checks begin: before their service listens, after an update, and beside checks that hang. */
// @module-tag long

import { describe, expect, it, vi } from 'vitest';
import { checkRetriesPerSecondMax, checkStartRunsMax } from '../../../src/checks/check-host.ts';
import type { CheckSpec, CheckStart } from '../../../src/checks/check-spec.ts';
import { hostClock } from '../../../src/checks/host-clock.ts';
import {
  bad,
  good,
  hanging,
  registration,
  Stage,
  tcp,
} from '../../support/fakes/registrar-fixture.ts';

const many = (count: number, spec: CheckSpec) =>
  Array.from({ length: count }, (_, index) => ({ ...spec, name: `tcp-${index}` }));

function failing(): Stage {
  const stage = new Stage();
  stage.does = () => Promise.resolve(bad);
  return stage;
}

describe('a check that has not passed yet', () => {
  it.each([0, 499, 7_010, 100_000])(
    'passes within a second if its service listens at %i ms',
    async (ms) => {
      const stage = failing();
      await stage.register();
      await stage.clock.advance(ms);
      stage.does = () => Promise.resolve(good);
      await stage.clock.advance(500);
      expect(stage.texts.at(-1)).toBe('api-1: serving tcp=passing');
    },
  );

  it('keeps to its interval once it has passed, also when it fails again', async () => {
    const stage = new Stage();
    await stage.register();
    stage.does = () => Promise.resolve(bad);
    await stage.clock.advance(60_000);
    expect(stage.texts.at(-1)).toBe('api-1: serving tcp=critical');
    expect(stage.signals.length).toBe(7);
  });

  it('keeps to its interval after two minutes', async () => {
    const stage = failing();
    await stage.register();
    await stage.clock.advance(180_000);
    expect(stage.signals.length).toBe(1 + checkStartRunsMax + 6);
  });

  it('keeps to its interval if it is a script', async () => {
    const stage = failing();
    await stage.register([{ ...tcp, probe: { kind: 'script', command: ['false'] } }]);
    await stage.clock.advance(20_000);
    expect(stage.signals.length).toBe(3);
  });

  it('shares a budget of retries with all others', async () => {
    const stage = failing();
    await stage.register(many(100, tcp));
    await stage.clock.advance(3_250);
    const retries = stage.signals.length - 100;
    expect(retries).toBeGreaterThan(2 * checkRetriesPerSecondMax);
    expect(retries).toBeLessThanOrEqual(3 * checkRetriesPerSecondMax + 1);
  });
});

describe('checks that hang', () => {
  it('delay no check of another service', async () => {
    const stage = new Stage();
    await stage.register([{ ...tcp, intervalMs: 1_000, timeoutMs: 1_000, fall: 1 }]);
    const hangs = hanging(stage.clock);
    stage.does = (probe, signal) =>
      probe.kind === 'tcp' && probe.port === 80 ? Promise.resolve(bad) : hangs(probe, signal);
    const probe = { kind: 'tcp', host: '127.0.0.1', port: 81 } as const;
    await stage.register(many(200, { ...tcp, probe, timeoutMs: 25_000 }), { id: 'silent' });
    await stage.clock.advance(1_000);
    expect(stage.running).toBe(200);
    expect(stage.texts.at(-1)).toBe('api-1: serving tcp=critical');
  });
});

describe('a check that is registered again', () => {
  const ttl = (ttlMs: number): CheckSpec => ({
    ...tcp,
    name: 'ttl',
    rise: 1,
    fall: 1,
    probe: { kind: 'ttl', ttlMs },
  });

  async function start(stage: Stage, spec: CheckSpec, from: Omit<CheckStart, 'name'>) {
    const starts = [{ name: spec.name, ...from }];
    await stage.registrar.request({
      kind: 'register',
      registration: { ...registration([spec]), starts },
    });
  }

  async function expectCriticalAfter(stage: Stage, ms: number) {
    await stage.clock.advance(ms - 1);
    expect(stage.texts.filter((text) => text.includes('critical'))).toEqual([]);
    await stage.clock.advance(1);
    expect(stage.texts.at(-1)).toBe('api-1: serving ttl=critical');
  }

  it('keeps its status and output if it has changed, and its first result counts at once', async () => {
    const stage = new Stage();
    await stage.register();
    let end = (): void => undefined;
    stage.does = () => new Promise((resolve) => (end = () => resolve(bad)));
    await stage.register([{ ...tcp, fall: 5 }]);
    expect(await stage.registrar.request({ kind: 'outputs', id: 'api-1' })).toMatchObject({
      outputs: [{ status: 'passing', output: 'ok' }],
    });
    end();
    await stage.clock.advance(0);
    expect(stage.texts.at(-1)).toBe('api-1: serving tcp=critical');
  });

  it('begins its TTL anew if it is asked to', async () => {
    const stage = new Stage();
    await start(stage, ttl(4_000), { status: 'passing' });
    await stage.clock.advance(3_000);
    await start(stage, ttl(4_000), {});
    await expectCriticalAfter(stage, 4_000);
  });

  it('has only the rest of a TTL that has begun before', async () => {
    const stage = new Stage();
    await start(stage, ttl(4_000), { status: 'passing', ttlLeftMs: 1_500 });
    await expectCriticalAfter(stage, 1_500);
  });

  it('can have a TTL of a year', async () => {
    const stage = new Stage();
    const yearMs = 365 * 24 * 3_600_000;
    await start(stage, ttl(yearMs), { status: 'passing' });
    await expectCriticalAfter(stage, yearMs);
  });
});

describe('the clock of checks', () => {
  it('waits longer than one timer of Node.js can, and can be cleared all that time', () => {
    vi.useFakeTimers();
    try {
      const [due, cleared] = [vi.fn<() => void>(), vi.fn<() => void>()];
      hostClock.setTimeout(due, 2 ** 33);
      const timer = hostClock.setTimeout(cleared, 2 ** 33);
      vi.advanceTimersByTime(2 ** 33 - 1);
      expect(due).not.toHaveBeenCalled();
      hostClock.clearTimeout(timer);
      vi.advanceTimersByTime(1);
      expect([due.mock.calls.length, cleared.mock.calls.length]).toEqual([1, 0]);
    } finally {
      vi.useRealTimers();
    }
  });
});
