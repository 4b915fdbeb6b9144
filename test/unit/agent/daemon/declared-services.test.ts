/** Services of the configuration: registered, changed and removed as it changes. */

import { describe, expect, it, vi } from 'vitest';

import { DeclaredServices } from '../../../../src/agent/daemon/declared-services.ts';
import type { DeclaringRegistry } from '../../../../src/agent/daemon/declared-services.ts';
import type { Registration, ServiceInput } from '../../../../src/registry/api.ts';
import { Deferred } from '../../../../src/utils/deferred.ts';

class FakeRegistry implements DeclaringRegistry {
  readonly registrations = new Map<string, Registration>();
  readonly own = { get: () => undefined } as unknown as DeclaringRegistry['own'];
  readonly calls: unknown[] = [];
  refused = '';

  // The typed form is not of interest here.
  register = (async (input: ServiceInput): Promise<Registration> => {
    const id = input.id ?? input.service;
    this.calls.push(['register', id]);
    if (id === this.refused) throw new Error('no room');
    const { registrations, calls } = this;
    const registration = {
      service: input.service,
      id,
      update: async (change: unknown) => {
        calls.push(['update', id, change]);
      },
      deregister: async () => {
        calls.push(['deregister', id]);
        registrations.delete(id);
      },
    } as unknown as Registration;
    registrations.set(id, registration);
    return registration;
  }) as DeclaringRegistry['register'];
}

const follow = (declared: DeclaredServices, services: readonly ServiceInput[]) =>
  declared.follow({ services, nodeChecks: [] });

const log = { service: 'log', port: 80 };
const web = { service: 'web', id: 'web-1', port: 81, tags: ['v1'] };

describe('declared services', () => {
  it('are registered once, and unchanged services are left alone', async () => {
    const registry = new FakeRegistry();
    const services = new DeclaredServices(registry, 'z');
    const none = { added: [], removed: [], changed: [] };
    expect(await follow(services, [log, web])).toEqual({ ...none, added: ['log', 'web-1'] });
    expect(await follow(services, [{ ...web }, { ...log }])).toEqual(none);
    expect(registry.calls).toHaveLength(2);
  });

  it('that are declared no more are removed, and those that changed are changed', async () => {
    const registry = new FakeRegistry();
    const services = new DeclaredServices(registry, 'z');
    await follow(services, [log, web]);
    const changes = await follow(services, [{ service: 'web', id: 'web-1', port: 82 }]);
    expect(changes).toEqual({ added: [], removed: ['log'], changed: ['web-1'] });
    const defaults = {
      address: '',
      tags: [],
      meta: {},
      weight: 1,
      zone: 'z',
      checks: [],
      taggedAddresses: {},
      warningWeight: null,
      restartGraceMs: null,
      enableTagOverride: false,
    };
    expect(registry.calls.slice(2)).toEqual([
      ['deregister', 'log'],
      ['update', 'web-1', { ...defaults, port: 82 }],
    ]);
  });

  it('keep the mode that an operator gave them, unless the configuration changes it', async () => {
    const registry = new FakeRegistry();
    const services = new DeclaredServices(registry, '');
    await follow(services, [{ ...log, mode: 'draining' }]);
    await follow(services, [{ ...log, mode: 'draining', port: 81 }]);
    await follow(services, [{ ...log, port: 81 }]);
    const [, first, second] = registry.calls;
    expect(first).not.toHaveProperty('[2].mode');
    expect(second).toHaveProperty('[2].mode', 'serving');
  });

  it('are all applied even if one is refused, and the refusal is reported', async () => {
    const registry = new FakeRegistry();
    const services = new DeclaredServices(registry, '');
    registry.refused = 'log';
    await expect(follow(services, [log, web])).rejects.toThrow('services: log: no room');
    expect([...registry.registrations.keys()]).toEqual(['web-1']);
    registry.refused = '';
    expect(await follow(services, [log, web])).toMatchObject({ added: ['log'] });
  });

  it('are removed 500 at a time, and count as declared until they are gone', async () => {
    const registry = new FakeRegistry();
    const services = new DeclaredServices(registry, '');
    await follow(
      services,
      Array.from({ length: 501 }, (_, at) => ({ service: `s${at}` })),
    );
    const gate = new Deferred();
    const deregister = vi.fn<() => Promise<void>>(() => gate.promise);
    for (const one of registry.registrations.values()) Object.assign(one, { deregister });
    const following = follow(services, []);
    expect(deregister).toHaveBeenCalledTimes(500);
    // A save in between would otherwise store them as the services of clients, and a restart would bring them back.
    expect(services.present.services).toHaveLength(501);
    gate.resolve();
    expect((await following).removed).toHaveLength(501);
  });

  it('that went away by themselves come back at the next reload', async () => {
    const registry = new FakeRegistry();
    const services = new DeclaredServices(registry, '');
    await follow(services, [log]);
    registry.registrations.clear();
    expect(await follow(services, [log])).toMatchObject({ added: ['log'] });
  });

  it('are removed and added if their id passes to another service', async () => {
    const registry = new FakeRegistry();
    const services = new DeclaredServices(registry, '');
    await follow(services, [web]);
    const changes = await follow(services, [{ service: 'log', id: 'web-1', port: 80 }]);
    expect(changes).toEqual({ added: ['web-1'], removed: ['web-1'], changed: [] });
  });

  it('take over a service that a client has registered with their id', async () => {
    const registry = new FakeRegistry();
    await registry.register({ service: 'log', port: 1 });
    const services = new DeclaredServices(registry, '');
    expect(services.present.services).toEqual([]);
    await follow(services, [log]);
    expect(registry.calls.slice(1)).toMatchObject([['update', 'log', { port: 80 }]]);
    expect(services.present.services).toEqual([log]);
  });

  it('cannot share an id', async () => {
    const services = new DeclaredServices(new FakeRegistry(), '');
    await expect(follow(services, [log, log])).rejects.toThrow("two services have the id 'log'");
  });
});
