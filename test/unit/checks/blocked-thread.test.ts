/** What an owner publishes while its main thread is blocked. Only the registrar runs then. */

import { expect, it } from 'vitest';

import type { CheckSpec } from '../../../src/checks/check-spec.ts';
import { hanging, RegistrarFixture, tcp } from '../../support/fakes/registrar-fixture.ts';

const probe = { kind: 'http', url: 'http://127.0.0.1/', headers: {} } as CheckSpec['probe'];
const health = { ...tcp, name: 'health', probe };
const loop = {
  ...tcp,
  name: 'loop',
  intervalMs: 5_000,
  fall: 1,
  probe: { kind: 'event-loop', warningMs: 500, criticalMs: 2_000 },
} as const;

/** Blocks the thread for good. Returns the checks as they are published after each of these times. */
async function publishedAfter(checks: CheckSpec[], seconds: number[], blockedBeforeMs = 0) {
  const fixture = new RegistrarFixture();
  const beat = new SharedArrayBuffer(32);
  await fixture.registrar.request({ kind: 'watch-main', beat, beatIntervalMs: 100 });
  fixture.hrtimeNs = BigInt(blockedBeforeMs) * 1_000_000n;
  await fixture.register(checks, { port: 80 });
  fixture.does = hanging(fixture.clock);
  const seen: string[] = [];
  for (let second = 1; second <= Math.max(...seconds); second += 1) {
    fixture.hrtimeNs += 1_000_000_000n;
    await fixture.clock.advance(1_000);
    const shown = fixture.record?.checks.map(({ status, notes = '' }) => `${status}${notes}`);
    if (seconds.includes(second)) seen.push(String(shown));
  }
  return seen;
}

it('only the event-loop check fails during a long job, and a hang shows within five minutes', async () => {
  expect(await publishedAfter([health, loop], [5, 200, 290])).toEqual([
    'passing,critical(blocked)',
    'passing,critical(blocked)',
    'critical,critical',
  ]);
});

it('a check that has timed out before the event loop’s keeps its remark through a long job', async () => {
  const quick = { ...health, intervalMs: 1_000, timeoutMs: 1_000 };
  expect(await publishedAfter([quick, loop], [10, 200, 290])).toEqual([
    'critical(timed out),critical(blocked)',
    'critical(timed out),critical(blocked)',
    'critical,critical',
  ]);
});

it('a check that deregisters its instance does not wait for a blocked thread', async () => {
  const strict = { ...health, deregisterCriticalAfterMs: 100_000 };
  expect(await publishedAfter([strict, loop], [40])).toEqual([
    'critical(timed out),critical(blocked)',
  ]);
});

it('a hang shows within five minutes if the event loop has the only check', async () => {
  expect(await publishedAfter([loop], [200, 250])).toEqual(['critical(blocked)', 'critical']);
});

it('without an event-loop check, the timeout of a blocked server is not extended', async () => {
  expect(await publishedAfter([health], [40, 120])).toEqual(['critical(timed out)', 'critical']);
});

it('an event-loop check that has never passed does not count as only blocked', async () => {
  expect(await publishedAfter([loop], [5], 3_000)).toEqual(['critical']);
});
