/** Registering, updating and deregistering a node's own services. */

import { describe, expect, it, vi } from 'vitest';

import { FolkmootError } from '../../../../src/model/error.ts';
import { silentLogger } from '../../../../src/node/logger.ts';
import type { DrainOptions, Registry, ServiceInstance } from '../../../../src/registry/api.ts';
import { FakeNode, turn } from '../../../support/fakes/fake-node.ts';

function modesOf(registry: Registry): readonly (string | undefined)[] {
  return [...registry.registrations.values()].map(({ instance }) => instance?.mode);
}

describe('register', () => {
  it('offers a service under its own name, at the address of the node, in the registry’s zone', async () => {
    const node = new FakeNode();
    const registry = await node.open({ zone: 'eu' });
    const registration = await registry.register({ service: 'log', port: 8_080 });
    expect(registration).toMatchObject({ service: 'log', id: 'log' });
    expect(registration.instance).toMatchObject({
      node: 'self',
      address: '10.0.0.9',
      port: 8_080,
      zone: 'eu',
      weight: 1,
      mode: 'serving',
      status: 'passing',
    });
    expect(registry.pick('log')).toBe(registration.instance);
    expect([...registry.registrations.keys()]).toEqual(['log']);
  });

  it.each(['127.0.0.1', '::1', 'localhost'])(
    'warns of a service at %s, where no other machine finds it',
    async (address) => {
      using warn = vi.spyOn(silentLogger, 'warn');
      const registry = await new FakeNode().open();
      await registry.register({ service: 'web', port: 80 });
      expect(warn).not.toHaveBeenCalled();
      await registry.register({ service: 'log', address, port: 80 });
      const fields = expect.objectContaining({ service: 'log', address, nodeAddress: '10.0.0.1' });
      expect(warn.mock.calls).toEqual([[fields, expect.stringContaining('listen on all')]]);
    },
  );

  it('refuses an id that is taken, also while that is still being registered', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    const [first, second] = await Promise.allSettled([
      registry.register({ service: 'log', port: 1 }),
      registry.register({ service: 'log', port: 2 }),
    ]);
    expect(first.status).toBe('fulfilled');
    expect(second).toMatchObject({
      reason: { code: 'ERR_STATE', message: expect.stringMatching(/already has .* the id 'log'/) },
    });
    await registry.register({ service: 'log', id: 'log-2', port: 2 });
    expect(registry.resolve('log')).toHaveLength(2);
  });

  it('frees the id if the registrar refuses', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    node.before = () => {
      throw new FolkmootError('ERR_SERVICE_LIMIT', 'too much', { limit: 'nodeBytesMax' });
    };
    await expect(registry.register({ service: 'log', port: 1 })).rejects.toMatchObject({
      code: 'ERR_SERVICE_LIMIT',
    });
    expect(registry.registrations.size).toBe(0);
    node.before = () => undefined;
    await registry.register({ service: 'log', port: 1 });
  });

  it('refuses more services than the limit, and says which limit', async () => {
    const node = new FakeNode();
    const registry = await node.open({ limits: { servicesPerNodeMax: 1 } });
    await registry.register({ service: 'a', port: 1 });
    await expect(registry.register({ service: 'b', port: 1 })).rejects.toMatchObject({
      code: 'ERR_SERVICE_LIMIT',
      details: { limit: 'servicesPerNodeMax', value: 2, max: 1 },
      message: expect.stringContaining('raise the limit'),
    });
  });

  it('does not advise to raise the limit on services when it is at its highest', async () => {
    const registry = await new FakeNode().open();
    await Promise.all(
      Array.from({ length: 1_024 }, (_, at) => registry.register({ service: `s${at}`, port: 1 })),
    );
    await expect(registry.register({ service: 'more', port: 1 })).rejects.toThrow(
      /is 1024, and this would be 1025\. Deregister some, or spread them over more nodes\.$/,
    );
  });

  it('is refused with ERR_STATE when the node is not up', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    node.state = 'leaving';
    await expect(registry.register({ service: 'a', port: 1 })).rejects.toMatchObject({
      code: 'ERR_STATE',
    });
  });
});

describe('a registration', () => {
  it('changes the given fields and keeps the rest', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    const registration = await registry.register({
      service: 'log',
      port: 1,
      tags: ['v1'],
      meta: { a: '1' },
    });
    await registration.update({ port: 2, tags: ['v2'] });
    expect(registration.instance).toMatchObject({ port: 2, tags: ['v2'], meta: { a: '1' } });
    await expect(registration.update({ port: -1 })).rejects.toMatchObject({ code: 'ERR_OPTION' });
    await registration.update({ weight: 3 });
    expect(registration.instance).toMatchObject({ port: 2, weight: 3 });
    await expect(registration.update({ id: 'x' } as object)).rejects.toMatchObject({
      code: 'ERR_OPTION',
    });
  });

  it('carries out concurrent calls in the order in which they were made', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    const registration = await registry.register({ service: 'log', port: 1 });
    const calls = [
      registration.update({ port: 2 }),
      registration.maintenance(true),
      registration.update({ port: 3 }),
      registration.deregister(),
    ];
    await Promise.all(calls);
    expect(node.kinds).toEqual([
      'change-together',
      'change-together',
      'set-mode',
      'change-together',
      'deregister',
    ]);
    expect(registration.instance).toBeUndefined();
    expect(registry.resolve('log', { healthy: false })).toEqual([]);
  });

  it('goes into maintenance and back, by itself or with the whole node', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    const a = await registry.register({ service: 'a', port: 1 });
    await registry.register({ service: 'b', port: 1 });
    await a.maintenance(true, 'disk');
    expect(modesOf(registry)).toEqual(['maintenance', 'serving']);
    await registry.maintenance(true);
    await registry.register({ service: 'c', port: 1 });
    expect(modesOf(registry)).toEqual(['maintenance', 'maintenance', 'maintenance']);
    await registry.maintenance(false);
    expect(modesOf(registry)).toEqual(['maintenance', 'serving', 'serving']);
    await a.maintenance(false);
    expect(modesOf(registry)).toEqual(['serving', 'serving', 'serving']);
  });

  it('keeps its mode when a change of it is refused', async () => {
    const node = new FakeNode();
    const registration = await (await node.open()).register({ service: 'log', port: 1 });
    node.before = () => {
      throw new FolkmootError('ERR_SERVICE_LIMIT', 'too much', { limit: 'nodeBytesMax' });
    };
    const refused = registration.update({ mode: 'maintenance', tags: ['long'] });
    await expect(refused).rejects.toMatchObject({ code: 'ERR_SERVICE_LIMIT' });
    node.before = () => undefined;
    await registration.update({ port: 2 });
    expect(registration.instance).toMatchObject({ port: 2, tags: [], mode: 'serving' });
  });

  it('that drains leaves resolve at once, and waits for the change to spread and for the grace period', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    const registration = await registry.register({ service: 'log', port: 1 });
    node.holdsSpread = true;
    let isDrained = false;
    const drained = registration.drain({ graceMs: 1 }).then(() => {
      isDrained = true;
    });
    await turn();
    expect(registry.resolve('log')).toEqual([]);
    expect(node.requests.at(-1)).toMatchObject({ mode: 'draining', awaitSpread: true });
    expect(isDrained).toBe(false);
    // What is called meanwhile does not wait for the spreading.
    await registration.update({ port: 2 });
    expect(registration.instance).toMatchObject({ port: 2, mode: 'draining' });
    node.spreads.forEach((spread) => {
      spread();
    });
    await drained;
    await registration.update({ mode: 'serving' });
    expect(registry.resolve('log')).toHaveLength(1);
  });

  it('does not begin to drain with invalid options', async () => {
    const node = new FakeNode();
    const registration = await (await node.open()).register({ service: 'log', port: 1 });
    const options = { grace: 5_000 } as DrainOptions;
    await expect(registration.drain(options)).rejects.toThrow("Did you mean 'graceMs'?");
    expect(registration.instance?.mode).toBe('serving');
  });

  it('gives up draining with the reason of the signal, and stays drained', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    const registration = await registry.register({ service: 'log', port: 1 });
    const stop = new AbortController();
    const drained = registration.drain({ graceMs: 60_000, signal: stop.signal });
    await turn();
    stop.abort(new Error('enough'));
    await expect(drained).rejects.toThrow('enough');
    expect(registration.instance?.mode).toBe('draining');
  });

  it('reports for its TTL checks only', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    const checks = [{ ttlMs: 1_000 }, { tcp: true as const }];
    const registration = await registry.register({ service: 'log', port: 1, checks });
    await registration.report('ttl', 'warning', 'slow');
    expect(node.requests.at(-1)).toEqual({
      kind: 'report',
      id: 'log',
      check: 'ttl',
      status: 'warning',
      output: 'slow',
    });
    await expect(registration.report('tcp', 'passing')).rejects.toMatchObject({
      code: 'ERR_OPTION',
      message: expect.stringMatching(/'ttl'/),
    });
    await expect(registration.report('ttl', 'fine' as 'passing')).rejects.toMatchObject({
      code: 'ERR_OPTION',
    });
  });

  it('is deregistered by disposal, once, and then refuses everything', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    const registration = await registry.register({ service: 'log', port: 1 });
    await Promise.all([registration.deregister(), registration[Symbol.asyncDispose]()]);
    expect(node.kinds).toEqual(['change-together', 'deregister']);
    for (const call of [
      registration.update({ port: 2 }),
      registration.maintenance(true),
      registration.drain(),
      registration.report('x', 'passing'),
    ]) {
      await expect(call).rejects.toMatchObject({
        code: 'ERR_STATE',
        message: expect.stringMatching(/deregistered/),
      });
    }
    await registry.register({ service: 'log', port: 1 });
  });

  it('ends when the registrar deregisters it, and expired$ reports that', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    const expired: unknown[] = [];
    registry.expired$.subscribe((expiry) => expired.push(expiry));
    const checks = [{ ttlMs: 10, deregisterCriticalAfterMs: 10 }];
    const registration = await registry.register({ service: 'log', id: 'l', port: 1, checks });
    node.expire('l', 'ttl');
    expect(expired).toEqual([{ service: 'log', id: 'l', check: 'ttl' }]);
    expect(registration.instance).toBeUndefined();
    expect(registry.registrations.size).toBe(0);
    await registration.deregister();
    expect(node.kinds).toEqual(['change-together']);
  });

  it('stays ended when it expires while it is being changed', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    const checks = [{ ttlMs: 10 }];
    const registration = await registry.register({ service: 'log', port: 1, checks });
    node.before = ({ kind }) => {
      if (kind === 'change-together') node.expire('log', 'ttl');
    };
    await expect(registration.update({ port: 2 })).rejects.toMatchObject({ code: 'ERR_STATE' });
    expect(registry.resolve('log', { healthy: false })).toEqual([]);
  });

  it('refuses calls beyond the limit of pending calls', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    const registration = await registry.register({ service: 'log', port: 1 });
    let release = (): void => undefined;
    node.before = () => new Promise<void>((resolve) => (release = resolve));
    const calls = Array.from({ length: 1_025 }, () => registration.maintenance(true));
    await expect(calls.at(-1)).rejects.toMatchObject({ code: 'ERR_OVERLOAD' });
    await turn();
    node.before = () => undefined;
    release();
    await Promise.all(calls.slice(0, -1));
  });
});

describe('the registry of a node', () => {
  it('opens the catalogue once, with its limits and the time as its epoch', async () => {
    const node = new FakeNode();
    const registry = await node.open({ limits: { recordBytesMax: 2_048 } });
    expect(node.starts).toHaveLength(1);
    expect(node.starts[0]).toMatchObject({
      epoch: node.clock.now(),
      limits: { recordBytesMax: 2_048, servicesPerNodeMax: 1_024 },
    });
    expect(node.starts[0]?.limits).not.toHaveProperty('tagsMax');
    expect(registry.limits.recordBytesMax).toBe(2_048);
  });

  it('is unique at any time; the next one sees the known services, and ends the reads of the previous one', async () => {
    const node = new FakeNode();
    const first = await node.open();
    await expect(node.open()).rejects.toMatchObject({
      code: 'ERR_STATE',
      message: expect.stringMatching(/close it/),
    });
    node.setMember('a', 'alive');
    node.offer('a', 'log');
    await first.close();
    expect(first.resolve('log')).toHaveLength(1);
    let hasEnded = false;
    first.watch('log').subscribe({ complete: () => (hasEnded = true) });
    expect(hasEnded).toBe(false);
    const second = await node.open();
    expect(hasEnded).toBe(true);
    expect(second.resolve('log')).toHaveLength(1);
    expect(node.starts).toHaveLength(1);
    await second.close();
    await expect(node.open({ limits: { tombstonesMax: 9 } })).rejects.toMatchObject({
      code: 'ERR_OPTION',
      message: expect.stringMatching(/tombstonesMax/),
    });
    await (await node.open()).close();
  });

  it('deregisters all services when it is closed, waits for that to spread, and refuses new ones', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    await registry.register({ service: 'a', port: 1, checks: [{ eventLoop: true }] });
    await registry.register({ service: 'b', port: 1 });
    await Promise.all([registry.close(), registry[Symbol.asyncDispose]()]);
    const last = node.requests.slice(-2);
    expect(last).toEqual(['a', 'b'].map((id) => ({ kind: 'deregister', id, awaitSpread: true })));
    expect(node.feed.runCheck).toBeUndefined();
    await expect(registry.register({ service: 'c', port: 1 })).rejects.toMatchObject({
      code: 'ERR_STATE',
    });
  });

  it('closes without a complaint when the node is shut down already', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    const registration = await registry.register({ service: 'a', port: 1 });
    node.shutdown();
    await registration.deregister();
    await registry.close();
    expect(registry.registrations.size).toBe(0);
  });

  it('says that an owner has no such instance', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    await expect(registry.outputs({ node: 'a', id: 'log' })).rejects.toMatchObject({
      code: 'ERR_NO_INSTANCE',
    });
    expect(node.fetches).toEqual(['a log']);
    expect(await registry.outputs({ node: 'self', id: 'log' })).toEqual([]);
  });

  it.each<unknown>([undefined, 'log', { node: 'a' }, { node: 7, id: 'log' }])(
    'sends no request for the outputs of an invalid instance: %j',
    async (instance) => {
      const node = new FakeNode();
      const registry = await node.open();
      const asked = registry.outputs(instance as ServiceInstance);
      await expect(asked).rejects.toMatchObject({ code: 'ERR_OPTION' });
      expect([node.fetches, node.requests]).toEqual([[], []]);
    },
  );

  it('refuses a value that is not a node', async () => {
    const { openRegistry } = await import('../../../../src/registry/create-registry.ts');
    const node = new FakeNode();
    const { name, address, members, state } = node;
    const stranger = { name, address, members, state, isReady: true, ready: () => node.ready() };
    await expect(openRegistry(stranger, {}, node.clock)).rejects.toMatchObject({
      code: 'ERR_OPTION',
    });
  });
});
