/** The registrar alone ends the listing of a hung instance, so the limit holds on a blocked host and on every backend. */

import { expect, it } from 'vitest';

import type { CheckSpec } from '../../../src/checks/check-spec.ts';
import { BeatWriter } from '../../../src/checks/main-beat.ts';
import {
  hanging,
  registration,
  RegistrarFixture,
  tcp,
} from '../../support/fakes/registrar-fixture.ts';

/** Lets a check hang while no other instance is healthy. Returns its status after each of five minutes. */
async function statusesOf(
  spec: CheckSpec,
  each?: (fixture: RegistrarFixture, ms: number) => unknown,
) {
  const fixture = new RegistrarFixture();
  await register(fixture, spec);
  await fixture.clock.advance(1_000);
  fixture.does = hanging(fixture.clock);
  const statuses = [];
  for (let ms = 5_000; ms <= 300_000; ms += 5_000) {
    await each?.(fixture, ms);
    await fixture.clock.advance(5_000);
    if (ms % 60_000 === 0) statuses.push(fixture.texts.at(-1)?.split('=')[1]);
  }
  expect(fixture.notes.at(-1)?.text).toContain('critical');
  return statuses.join(' ');
}

function register({ registrar }: RegistrarFixture, spec: CheckSpec) {
  const needed = { ...registration([spec], { port: 80 }), isNeeded: true };
  return registrar.request({ kind: 'register', registration: needed });
}

it('a hung instance turns critical without any message from the main thread', async () => {
  expect(await statusesOf(tcp)).toBe('warning warning warning critical critical');
});

it('a long interval does not keep a hung instance from turning critical', async () => {
  const rare = { ...tcp, intervalMs: 200_000, fall: 1 };
  expect(await statusesOf(rare)).toBe('passing passing passing critical critical');
});

it('replacing a check again and again does not keep a hung instance from turning critical', async () => {
  const replace = (fixture: RegistrarFixture, ms: number) =>
    ms % 50_000 === 0 && register(fixture, { ...tcp, notes: `at ${ms}` });
  expect(await statusesOf(tcp, replace)).toBe('warning warning warning critical critical');
});

it('a saturated main thread does not extend a timeout for ever', async () => {
  const probe = { kind: 'http', url: 'http://127.0.0.1/', headers: {} } as CheckSpec['probe'];
  const writer = new BeatWriter(100);
  const work = ({ registrar }: RegistrarFixture, ms: number) => {
    writer.beat({ activeMs: 100 * ms, steps: ms });
    return registrar.request({ kind: 'watch-main', beat: writer.buffer, beatIntervalMs: 100 });
  };
  expect(await statusesOf({ ...tcp, probe }, work)).toBe(
    'passing passing passing passing critical',
  );
});
