/** A key leads to the same server for every reader, through suspicions, outages, restarts and mirrors. */
// @module-tag io

import { describe, expect, it, onTestFinished } from 'vitest';

import { wantedCopies } from '../../../../src/backends/mirror/copies.ts';
import { resolveServerOptions } from '../../../../src/backends/settings/server-options.ts';
import { openServerRegistry } from '../../../../src/backends/server-registry.ts';
import type { Registry } from '../../../../src/registry/api.ts';
import { compareInstances } from '../../../../src/registry/comparison.ts';
import { defineService } from '../../../../src/registry/define-service.ts';
import { byRendezvous } from '../../../../src/registry/lookup/rendezvous.ts';
import { waitFor } from '../../../support/results/wait-for.ts';
import { FakeServer } from '../../../support/fakes/fake-backend.ts';
import { FakeNode } from '../../../support/fakes/fake-node.ts';

const keys = Array.from({ length: 200 }, (_, index) => `key-${index}`);

/** For each key, the port of its owner. */
const owners = (registry: Registry) => keys.map((key) => registry.pick('log', { key })?.port);

async function open(server: FakeServer, name?: string): Promise<Registry> {
  const options = resolveServerOptions({ logger: false, ...(name !== undefined && { name }) });
  const registry = await openServerRegistry(server.connect(), options);
  onTestFinished(() => registry.close());
  return registry;
}

const listed = (registry: Registry) => registry.resolve('log', { healthy: false });

describe('the owner of a key', () => {
  it('stays while its member is suspected, and changes when the member leaves or fails', async () => {
    const node = new FakeNode();
    const registry = await node.open();
    for (const port of [1, 2, 3]) {
      node.setMember(`m${port}`, 'alive');
      node.offer(`m${port}`, 'log', { port });
    }
    const before = owners(registry);
    expect(before).toContain(1);
    node.setMember('m1', 'suspect');
    expect(registry.resolve('log').at(-1)?.port).toBe(1);
    expect(owners(registry)).toEqual(before);
    expect(keys.map((key) => registry.resolve('log', { key })[0]?.port)).toEqual(before);
    for (const status of ['leaving', 'failed'] as const) {
      node.setMember('m1', status);
      expect(owners(registry)).not.toContain(1);
    }
  });

  it('stays while the backend is down, although each process knows only itself to be fresh', async () => {
    const server = new FakeServer();
    const [a, b] = [await open(server, 'a'), await open(server, 'b')];
    await Promise.all([a.register('log', { port: 1 }), b.register('log', { port: 2 })]);
    await waitFor(() => listed(a).length === 2 && listed(b).length === 2);
    const before = owners(a);
    server.fail();
    await waitFor(() => a.freeze.isFrozen && b.freeze.isFrozen);
    expect([owners(a), owners(b)]).toEqual([before, before]);
  });

  it('stays when processes without a name restart at the same ports', async () => {
    const run = async () => {
      const server = new FakeServer();
      const reader = await open(server);
      for (const port of [1, 2, 3, 4]) await (await open(server)).register('log', { port });
      await waitFor(() => listed(reader).length === 4);
      return owners(reader);
    };
    const before = await run();
    expect(new Set(before)).toEqual(new Set([1, 2, 3, 4]));
    expect(await run()).toEqual(before);
  });

  it('is the same among copies of a mirror, whatever the names, and through a schema', async () => {
    const [left, right] = [new FakeServer(), new FakeServer()];
    const places = [
      ['a', 'log'],
      ['b/c', 'x/y'],
      ['d', 'l'.repeat(125)],
      [undefined, 'log'],
    ] as const;
    for (const [index, [name, id]] of places.entries()) {
      await (await open(left, name)).register('log', { id, port: index + 1, meta: { v: '1' } });
    }
    const [source, target] = [await open(left), await open(right, 'mirror')];
    for (const copy of wantedCopies(listed(source), [], 'm').values()) await target.register(copy);
    expect(new Set(owners(source)).size).toBe(4);
    expect(owners(target)).toEqual(owners(source));
    // Like most schemas, this one drops the keys that it does not know.
    const validate = (meta: unknown) => ({ value: { v: (meta as { v: string }).v } });
    const log = defineService('log', {
      meta: { '~standard': { version: 1, vendor: 'test', validate } },
    });
    expect(keys.map((key) => target.pick(log, { key })?.port)).toEqual(owners(source));
    expect(compareInstances(listed(source), listed(target))).toEqual([]);
  });

  it('never changes, because all readers must compute the same one', () => {
    const instances = ['a', 'web-1', 'host-3fa9c1', 'mirror-x'].map((node, port) => {
      return { node, id: 'log', weight: 1, address: '10.0.0.1', port: port + 1, meta: {} };
    });
    const ports = keys.slice(0, 30).map((key) => byRendezvous(instances, key)[0]?.port);
    expect(ports.join('')).toBe('444221143311334144122141431342');
  });
});
