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
  RegistrarFixture,
  tcp,
} from '../../support/fakes/registrar-fixture.ts';

const many = (count: number, spec: CheckSpec) =>
  Array.from({ length: count }, (_, index) => ({ ...spec, name: `tcp-${index}` }));

function failing(): RegistrarFixture {
  const fixture = new RegistrarFixture();
  fixture.does = () => Promise.resolve(bad);
  return fixture;
}

describe('a check that has not passed yet', () => {
  it.each([0, 499, 7_010, 100_000])(
    'passes within a second if its service listens at %i ms',
    async (ms) => {
      const fixture = failing();
      await fixture.register();
      await fixture.clock.advance(ms);
      fixture.does = () => Promise.resolve(good);
      await fixture.clock.advance(500);
      expect(fixture.texts.at(-1)).toBe('api-1: serving tcp=passing');
    },
  );

  it('keeps to its interval once it has passed, also when it fails again', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register();
    fixture.does = () => Promise.resolve(bad);
    await fixture.clock.advance(60_000);
    expect(fixture.texts.at(-1)).toBe('api-1: serving tcp=critical');
    expect(fixture.signals.length).toBe(7);
  });

  it('keeps to its interval after two minutes', async () => {
    const fixture = failing();
    await fixture.register();
    await fixture.clock.advance(180_000);
    expect(fixture.signals.length).toBe(1 + checkStartRunsMax + 6);
  });

  it('keeps to its interval if it is a script', async () => {
    const fixture = failing();
    await fixture.register([{ ...tcp, probe: { kind: 'script', command: ['false'] } }]);
    await fixture.clock.advance(20_000);
    expect(fixture.signals.length).toBe(3);
  });

  it('shares a budget of retries with all others', async () => {
    const fixture = failing();
    await fixture.register(many(100, tcp));
    await fixture.clock.advance(3_250);
    const retries = fixture.signals.length - 100;
    expect(retries).toBeGreaterThan(2 * checkRetriesPerSecondMax);
    expect(retries).toBeLessThanOrEqual(3 * checkRetriesPerSecondMax + 1);
  });
});

describe('checks that hang', () => {
  it('delay no check of another service', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register([{ ...tcp, intervalMs: 1_000, timeoutMs: 1_000, fall: 1 }]);
    const hangs = hanging(fixture.clock);
    fixture.does = (probe, signal) =>
      probe.kind === 'tcp' && probe.port === 80 ? Promise.resolve(bad) : hangs(probe, signal);
    const probe = { kind: 'tcp', host: '127.0.0.1', port: 81 } as const;
    await fixture.register(many(200, { ...tcp, probe, timeoutMs: 25_000 }), { id: 'silent' });
    await fixture.clock.advance(1_000);
    expect(fixture.running).toBe(200);
    expect(fixture.texts.at(-1)).toBe('api-1: serving tcp=critical');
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

  async function start(fixture: RegistrarFixture, spec: CheckSpec, from: Omit<CheckStart, 'name'>) {
    const starts = [{ name: spec.name, ...from }];
    await fixture.registrar.request({
      kind: 'register',
      registration: { ...registration([spec]), starts },
    });
  }

  async function expectCriticalAfter(fixture: RegistrarFixture, ms: number) {
    await fixture.clock.advance(ms - 1);
    expect(fixture.texts.filter((text) => text.includes('critical'))).toEqual([]);
    await fixture.clock.advance(1);
    expect(fixture.texts.at(-1)).toBe('api-1: serving ttl=critical');
  }

  it('keeps its status and output if it has changed, and its first result counts at once', async () => {
    const fixture = new RegistrarFixture();
    await fixture.register();
    let end = (): void => undefined;
    fixture.does = () => new Promise((resolve) => (end = () => resolve(bad)));
    await fixture.register([{ ...tcp, fall: 5 }]);
    expect(await fixture.registrar.request({ kind: 'outputs', id: 'api-1' })).toMatchObject({
      outputs: [{ status: 'passing', output: 'ok' }],
    });
    end();
    await fixture.clock.advance(0);
    expect(fixture.texts.at(-1)).toBe('api-1: serving tcp=critical');
  });

  it('begins its TTL anew if it is asked to', async () => {
    const fixture = new RegistrarFixture();
    await start(fixture, ttl(4_000), { status: 'passing' });
    await fixture.clock.advance(3_000);
    await start(fixture, ttl(4_000), {});
    await expectCriticalAfter(fixture, 4_000);
  });

  it('has only the rest of a TTL that has begun before', async () => {
    const fixture = new RegistrarFixture();
    await start(fixture, ttl(4_000), { status: 'passing', ttlLeftMs: 1_500 });
    await expectCriticalAfter(fixture, 1_500);
  });

  it('can have a TTL of a year', async () => {
    const fixture = new RegistrarFixture();
    const yearMs = 365 * 24 * 3_600_000;
    await start(fixture, ttl(yearMs), { status: 'passing' });
    await expectCriticalAfter(fixture, yearMs);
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
