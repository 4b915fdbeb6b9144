import { expect, it } from 'vitest';

import { nodeRecordId } from '../../../src/model/services/service.ts';
import type { CheckStatus, ServiceMode } from '../../../src/model/services/service.ts';
import { changesText, problemAgeMs } from '../../../src/model/services/status-history.ts';
import { decodeCheckOutputs } from '../../../src/wire/check-outputs.ts';
import {
  refused,
  registration,
  RegistrarFixture,
  tcp,
} from '../../support/fakes/registrar-fixture.ts';

const ttl = {
  ...tcp,
  name: 'ttl',
  rise: 1,
  fall: 1,
  initialStatus: 'passing',
  probe: { kind: 'ttl', ttlMs: 3_600_000 },
} as const;

/** A second passes after each change. */
class Owner extends RegistrarFixture {
  get history() {
    return decodeCheckOutputs(this.registrar.outputs('api-1') ?? new Uint8Array())?.history;
  }

  async report(status: CheckStatus, id = 'api-1'): Promise<void> {
    await this.registrar.request({ kind: 'report', id, check: 'ttl', status, output: '' });
    await this.clock.advance(1_000);
  }

  async setMode(mode: ServiceMode): Promise<void> {
    await this.registrar.request({ kind: 'set-mode', id: 'api-1', mode, awaitSpread: false });
    await this.clock.advance(1_000);
  }
}

it('counts from the change of a status, through repeated results, maintenance and an update', async () => {
  const owner = new Owner();
  await owner.register([ttl]);
  for (const status of ['warning', 'critical', 'critical'] as const) await owner.report(status);
  await owner.setMode('maintenance');
  await owner.setMode('serving');
  await owner.register([
    { ...ttl, name: 'new' },
    { ...ttl, notes: 'changed' },
  ]);
  expect(owner.history).toEqual({
    status: 'critical',
    ageMs: 4_000,
    changes: [
      [{ status: 'passing', ageMs: 0 }],
      [
        { status: 'critical', ageMs: 4_000 },
        { status: 'warning', ageMs: 5_000 },
      ],
    ],
  });
});

it.each(['maintenance', 'draining'] as const)(
  'tells the age of %s without checks, also after refused changes',
  async (mode) => {
    const owner = new Owner();
    await owner.register([]);
    await owner.clock.advance(60_000);
    await owner.setMode(mode);
    owner.answers = () => Promise.resolve(refused);
    await owner.setMode('serving');
    await owner.register([]);
    expect(owner.history).toEqual({ status: mode, ageMs: 2_000, changes: [] });
  },
);

it('counts from the failure of a check of the node', async () => {
  const owner = new Owner();
  await owner.register([]);
  await owner.register([ttl], { service: '', id: nodeRecordId });
  await owner.clock.advance(60_000);
  await owner.report('critical', nodeRecordId);
  expect(owner.history).toMatchObject({ status: 'critical', ageMs: 1_000 });
});

it('gives a passing instance no age of a trouble', async () => {
  const owner = new Owner();
  await owner.register([ttl]);
  expect(problemAgeMs('passing', owner.history)).toBeUndefined();
});

it.each<[CheckStatus[], string]>([
  [['critical'], ''],
  [['passing'], ''],
  [['passing', 'critical'], 'changed once in 2 s'],
  [['critical', 'passing', 'passing', 'critical'], 'changed 2 times in 4 s'],
])('counts the results %j from the first one, as “%s”', async (results, text) => {
  const owner = new Owner();
  await owner.register([{ ...ttl, initialStatus: 'critical' }]);
  for (const status of results) await owner.report(status);
  expect(changesText(owner.history?.changes[0]?.map(({ ageMs }) => ageMs) ?? [])).toBe(text);
});

it('keeps the changes of a check through the first result of its replacement', async () => {
  const owner = new Owner();
  await owner.register([ttl]);
  for (const status of ['passing', 'warning'] as const) await owner.report(status);
  await owner.register([{ ...ttl, notes: 'changed' }]);
  await owner.report('critical');
  expect(owner.history?.changes[0]).toHaveLength(3);
});

it('keeps the latest 32 statuses of a check', async () => {
  const owner = new Owner();
  await owner.register([ttl]);
  for (let at = 0; at < 50; at += 1) await owner.report(at % 2 === 0 ? 'critical' : 'passing');
  expect(owner.history?.changes[0]?.map(({ ageMs }) => ageMs)).toEqual(
    Array.from({ length: 32 }, (_, at) => (at + 1) * 1_000),
  );
});

it.each([
  ['process', { isRestored: true }],
  ['thread', { resumed: [] }],
])('tells no age after a restart of the %s, until the next change', async (_, more) => {
  const owner = new Owner();
  const spec = { ...registration([], { mode: 'maintenance' }), ...more };
  await owner.registrar.request({ kind: 'register', registration: spec });
  await owner.setMode('maintenance');
  expect(owner.history).toEqual({ status: 'maintenance', changes: [] });
  await owner.setMode('draining');
  expect(owner.history?.ageMs).toBe(1_000);
});
