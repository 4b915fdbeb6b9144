/** A registrar whose results are stored before they are published, and one whose checks use up their descriptors. */

import { describe, expect, it } from 'vitest';

import { betterDelayMsMax, worseDelayMsMax } from '../../../src/checks/pending-results.ts';
import type { CheckSpec } from '../../../src/checks/check-spec.ts';
import type { CheckStatus } from '../../../src/model/services/service.ts';
import { hanging, RegistrarFixture, tcp } from '../../support/fakes/registrar-fixture.ts';

const ttl: CheckSpec = {
  ...tcp,
  name: 'ttl',
  rise: 1,
  fall: 1,
  probe: { kind: 'ttl', ttlMs: 1e6 },
};

async function storing(initialStatus: CheckStatus) {
  const fixture = new RegistrarFixture();
  const { registrar } = fixture;
  const taken = registrar.request({ kind: 'take-results' });
  await fixture.register([{ ...ttl, initialStatus }]);
  const report = (status: CheckStatus) =>
    registrar.request({ kind: 'report', id: 'api-1', check: 'ttl', status, output: 'so' });
  const published = () => fixture.texts.at(-1)?.split('=')[1];
  return { fixture, registrar, taken, report, published };
}

describe('a new status', () => {
  it.each([
    ['critical', 'passing'],
    ['passing', 'critical'],
  ] as const)('goes from %s to %s only when it is stored', async (before, status) => {
    const { registrar, taken, report, published } = await storing(before);
    const reported = report(status);
    expect(await taken).toMatchObject({
      held: [{ id: 'api-1', check: 'ttl', status, output: 'so' }],
    });
    // Another change of the record must not reveal it either.
    await registrar.request({
      kind: 'set-mode',
      id: 'api-1',
      mode: 'draining',
      awaitSpread: false,
    });
    expect(published()).toBe(before);
    await registrar.request({ kind: 'release-results' });
    expect(published()).toBe(status);
    expect(await reported).toMatchObject({ ok: true });
  });

  it.each([
    ['passing', 'critical', worseDelayMsMax],
    ['critical', 'passing', betterDelayMsMax],
  ] as const)('goes from %s to %s after %i ms if the disk is stuck', async (before, status, ms) => {
    const { fixture, report, published } = await storing(before);
    void report(status);
    await fixture.clock.advance(ms - 1);
    expect(published()).toBe(before);
    await fixture.clock.advance(1);
    expect(published()).toBe(status);
  });

  it('is not published because an earlier one is stored', async () => {
    const { registrar, taken, report, published } = await storing('critical');
    void report('warning');
    await taken;
    void report('passing');
    await registrar.request({ kind: 'release-results' });
    expect(published()).toBe('warning');
  });

  it('is never shown as passing if the check has failed again meanwhile', async () => {
    const { fixture, report } = await storing('critical');
    const reports = Promise.all([report('passing'), report('critical')]);
    await fixture.clock.advance(betterDelayMsMax);
    await reports;
    expect(fixture.texts.join()).not.toContain('passing');
  });
});

it('checks that hang take a quarter of the descriptors, and all get their turn', async () => {
  const fixture = new RegistrarFixture({ descriptorsMax: 200 });
  fixture.does = hanging(fixture.clock);
  const checks = Array.from({ length: 120 }, (_, at) => ({
    ...tcp,
    name: `c${at}`,
    intervalMs: 1e6,
  }));
  await fixture.register(checks);
  await fixture.clock.advance(tcp.timeoutMs - 1);
  expect(fixture.running).toBe(50);
  expect(fixture.notes).toMatchObject([{ level: 'warn', fields: { lacking: 'descriptors' } }]);
  await fixture.clock.advance(2 * tcp.timeoutMs);
  expect(fixture.signals.length).toBeGreaterThanOrEqual(120);
  void fixture.registrar.close();
  await fixture.clock.advance(tcp.timeoutMs);
  expect(fixture.running).toBe(0);
});
