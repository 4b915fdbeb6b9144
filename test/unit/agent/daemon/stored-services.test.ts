/** What is stored over a restart, and what is restored from it. */

import { describe, expect, it } from 'vitest';

import { planServices } from '../../../../src/agent/daemon/plan-services.ts';
import {
  restorable,
  storedService,
  withSuspended,
} from '../../../../src/agent/daemon/stored-services.ts';
import type { ServiceInput } from '../../../../src/registry/api.ts';
import { isSuspended } from '../../../../src/registry/options/suspended-check.ts';
import type { SavedService } from '../../../../src/registry/own-services/saved-service.ts';

const ttl = { name: 'alive', ttlMs: 1_000 };
const http = { name: 'http', http: '/', headers: { authorization: 'secret' } };
const script = { name: 'disk', script: ['/bin/true'] };
const web = { service: 'web', id: 'web', port: 80, checks: [http] };
const statuses = [{ check: 'http', status: 'passing' }] as const;
const saved: SavedService = {
  input: { ...web, checks: [http, ttl] },
  added: ['alive'],
  maintenance: 'new disks',
  reports: [],
  statuses,
};

const restored = {
  input: saved.input,
  added: ['alive'],
  maintenance: 'new disks',
  starts: [{ name: 'http', status: 'passing' }],
  isRestored: true,
};

/** Returns the services that the next start registers, and the scripts that it suspends. */
function restart(one: SavedService, [before]: ServiceInput[], after: ServiceInput[], rules = {}) {
  const stored = storedService({ ...one, declaredMode: before && (before.mode ?? 'serving') });
  const { scripts, ...present } = restorable([stored], {
    scriptChecks: false,
    hasRebooted: false,
    ...rules,
  });
  const { wanted } = planServices(
    { services: after, nodeChecks: [] },
    { ...present, areStored: true, now: 0 },
  );
  return { services: wanted.filter(({ input }) => input.service !== ''), scripts };
}

it('a service is stored as the same object until it or the ids of its checks change', () => {
  const ids = [{ name: 'http', id: 'http' }];
  expect(storedService(saved, ids)).toBe(storedService(saved, ids));
  expect(storedService({ ...saved, maintenance: 'other' }, ids).maintenance).toBe('other');
  expect(storedService(saved)).not.toHaveProperty('chosenIds');
});

it('a suspended check does not go on with its last report', () => {
  const reports = [{ check: 'alive', status: 'passing', output: '', at: 0 }] as const;
  expect(withSuspended({ ...saved, reports }, [ttl], 'why')).toMatchObject({
    reports: [],
    statuses,
  });
});

describe('after a restart', () => {
  it('the service of a client is as it was', () => {
    expect(restart(saved, [], [])).toEqual({
      services: [{ ...restored, source: { kind: 'client' } }],
      scripts: [],
    });
  });

  it('a declared service is as it is declared now, with what clients have added', () => {
    const { services } = restart(saved, [web], [{ ...web, port: 81 }]);
    expect(services).toMatchObject([{ ...restored, input: { ...saved.input, port: 81 } }]);
    expect(JSON.stringify(storedService({ ...saved, declaredMode: 'serving' }))).not.toContain(
      'secret',
    );
  });

  it('a service is gone if the configuration has lost it, or has given its id to another', () => {
    expect(restart(saved, [web], []).services).toEqual([]);
    const { services } = restart(saved, [], [{ service: 'db', id: 'web' }]);
    expect(services).toMatchObject([{ input: { service: 'db', checks: [] }, starts: [] }]);
    expect(services[0]?.maintenance).toBeUndefined();
  });

  it('a maintenance ends if the configuration no longer has it', () => {
    const { services } = restart(saved, [{ ...web, mode: 'maintenance' }], [web]);
    expect(services.map(({ maintenance }) => maintenance)).toEqual([undefined]);
  });

  it('the last results of checks count only if the machine has not rebooted', () => {
    expect(restart(saved, [], [], { hasRebooted: true }).services[0]?.starts).toEqual([]);
  });

  it('a script runs only if it is declared, or scripts are allowed', () => {
    const scripted = { ...web, checks: [script] };
    const passed = [{ check: 'disk', status: 'passing' }] as const;
    const one = { input: scripted, added: ['disk'], reports: [], statuses: passed };
    const { services, scripts } = restart(one, [], []);
    expect([services[0]?.input.checks?.map(isSuspended), scripts]).toEqual([[true], ['disk']]);
    expect(services[0]?.starts).toEqual([]);
    expect(restart(one, [], [], { scriptChecks: true }).services[0]?.input).toEqual(scripted);
    expect(restart({ ...one, added: [] }, [scripted], [scripted])).toMatchObject({
      services: [{ input: scripted }],
      scripts: [],
    });
  });
});
