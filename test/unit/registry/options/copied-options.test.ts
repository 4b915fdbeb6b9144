/**
 * Some functions copy options field by field. Each sample here has the type `Required<…>`, so the compiler demands a new
 * field in it. The test then names the function that drops that field.
 */

import { expect, it } from 'vitest';

import { resolveServerOptions } from '../../../../src/backends/settings/server-options.ts';
import type { ServerRegistryOptions } from '../../../../src/backends/settings/server-options.ts';
import { summaryOf } from '../../../../src/checks/check-spec.ts';
import type { CheckTls } from '../../../../src/checks/check-spec.ts';
import { tlsOptions } from '../../../../src/checks/tls-options.ts';
import type { CheckSummary } from '../../../../src/model/services/service.ts';
import type { CheckOptions } from '../../../../src/registry/options/check-input.ts';
import { resolveChecks } from '../../../../src/registry/options/check-options.ts';
import type { RegistryOptions } from '../../../../src/registry/options/registry-options.ts';

const check: Required<CheckOptions> = {
  name: 'db',
  id: 'db-1',
  title: 'Database',
  notes: 'Connects.',
  outputBytesMax: 100,
  intervalMs: 700,
  timeoutMs: 300,
  jitter: 0.5,
  rise: 4,
  fall: 6,
  fallToWarning: 5,
  initialStatus: 'warning',
  deregisterCriticalAfterMs: 90_000,
};

function specsOf(input: object) {
  return resolveChecks([input], { address: '10.0.0.1', port: 80 }, { checksMax: 1 }).specs;
}

/** Demands that the result changes when any one field of `sample` is left out. */
function expectEachToMatter<T extends object>(sample: T, copy: (input: Partial<T>) => unknown) {
  for (const name of Object.keys(sample)) {
    const without = { ...sample, [name]: undefined };
    expect(copy(without), `${name} is dropped`).not.toEqual(copy(sample));
  }
}

it('`resolveChecks` passes on every option that all checks share', () => {
  const probe = { kind: 'tcp', host: '10.0.0.1', port: 80 };
  expect(specsOf({ ...check, tcp: true })).toEqual([{ ...check, probe }]);
});

it('`resolveChecks` leaves out an empty title and empty notes', () => {
  const [spec] = specsOf({ tcp: true, title: '', notes: '' });
  expect(spec).not.toHaveProperty('title');
  expect(spec).not.toHaveProperty('notes');
});

it('`summaryOf` fills every field of the summary of a check', () => {
  const { name, id, title, notes } = check;
  const full: Required<CheckSummary> = { name, id, title, notes, kind: 'tcp', status: 'passing' };
  const summaries = specsOf({ ...check, tcp: true }).map((spec) => summaryOf(spec, 'passing'));
  expect(summaries).toEqual([full]);
});

it('`tlsOptions` passes on every TLS option of a check', () => {
  const tls: Required<CheckTls> = {
    ca: 'authority',
    cert: 'certificate',
    key: 'key',
    servername: 'db.example.com',
    skipVerify: true,
  };
  expectEachToMatter(tls, (given) => tlsOptions(given, '10.0.0.1'));
});

it('`resolveServerOptions` passes on every option that a backend shares with `createRegistry`', () => {
  type Shared = keyof ServerRegistryOptions & keyof RegistryOptions;
  const options: Required<Pick<RegistryOptions, Shared>> = {
    zone: 'a',
    limits: { tagsMax: 7 },
    minHealthy: { web: 2 },
  };
  expectEachToMatter(options, (given) => resolveServerOptions(given).registry);
});
