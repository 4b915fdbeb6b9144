/** What is stored over a restart, and what is restored from it. */

import { describe, expect, it } from 'vitest';

import { storedServices, restorationOf } from '../../../../src/agent/daemon/stored-services.ts';
import type { ServiceInput } from '../../../../src/registry/api.ts';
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

const declaring = (...services: ServiceInput[]) => ({ services, nodeChecks: [] });

function restart(one: SavedService, before: ServiceInput[], after: ServiceInput[], rules = {}) {
  const stored = storedServices([one], declaring(...before));
  const declarations = declaring(...after);
  return restorationOf(stored, { declarations, scriptChecks: false, hasRebooted: false, ...rules });
}

it('a configured service is stored as the same object until it or its configuration changes', () => {
  const store = (one: SavedService, input: ServiceInput) =>
    storedServices([one], declaring(input))[0];
  expect(store(saved, web)).toBe(store(saved, web));
  expect(store({ ...saved, maintenance: 'other' }, web)?.maintenance).toBe('other');
  expect(store(saved, { ...web, mode: 'maintenance' })?.declaredMode).toBe('maintenance');
});

describe('after a restart', () => {
  it('the service of a client is as it was', () => {
    expect(restart(saved, [], [])).toEqual({ declared: [], registered: [saved], scripts: [] });
  });

  it('a declared service is as it is declared now, with what clients have added', () => {
    const { declared } = restart(saved, [web], [{ ...web, port: 81 }]);
    expect(declared).toEqual([{ ...saved, input: { ...saved.input, port: 81 } }]);
    expect(JSON.stringify(storedServices([saved], declaring(web)))).not.toContain('secret');
  });

  it('a service is gone if the configuration has lost it, or has given its id to another', () => {
    const nothing = { declared: [], registered: [], scripts: [] };
    expect(restart(saved, [web], [])).toEqual(nothing);
    expect(restart(saved, [], [{ ...web, service: 'db' }])).toEqual(nothing);
  });

  it('a maintenance ends if the configuration no longer has it', () => {
    const { declared } = restart(saved, [{ ...web, mode: 'maintenance' }], [web]);
    expect(declared.map(({ maintenance }) => maintenance)).toEqual([undefined]);
  });

  it('the last results of checks count only if the machine has not rebooted', () => {
    expect(restart(saved, [], [], { hasRebooted: true }).registered[0]?.statuses).toEqual([]);
  });

  it('a script runs only if it is declared, or scripts are allowed', () => {
    const scripted = { ...web, checks: [script] };
    const one = { input: scripted, added: ['disk'], reports: [] };
    expect(restart(one, [], [])).toMatchObject({
      registered: [{ input: { checks: [] } }],
      scripts: ['disk'],
    });
    expect(restart(one, [], [], { scriptChecks: true }).registered[0]?.input).toEqual(scripted);
    expect(restart(one, [scripted], [scripted])).toMatchObject({
      declared: [{ input: scripted }],
      scripts: [],
    });
  });
});
