/** The registry of the built package between real nodes: everything that a user does with it, once. */
// @module-tag long

import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';

import type { FolkmootNode } from 'folkmoot';
import { createRegistry, defineService } from 'folkmoot/registry';
import type { ChangeSet, CheckStatus, Registry } from 'folkmoot/registry';
import { describe, expect, it } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { aliveView, allSee } from '../../support/agents/view.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed, observers, runtimes } from '../../support/nodes/embedded.ts';

interface Server {
  readonly node: FolkmootNode;
  readonly registry: Registry;
}

async function cluster(
  resources: Resources,
  names: readonly string[],
  runtime: (typeof runtimes)[number],
): Promise<readonly [Server, Server, Server]> {
  const nodes: FolkmootNode[] = [];
  for (const name of names) nodes.push(resources.add(await embed(name, { runtime })));
  const [first, ...others] = nodes as [FolkmootNode, ...FolkmootNode[]];
  for (const node of others) await node.join([at(first)]);
  const servers: Server[] = [];
  for (const node of nodes) servers.push({ node, registry: await createRegistry(node) });
  // The capability is a tag, of which the others have to hear as well.
  await allSee(observers(...nodes), aliveView(observers(...nodes)));
  return servers as unknown as readonly [Server, Server, Server];
}

/** Waits until all resolve `service` to instances on these nodes, in any order. */
async function allResolve(
  servers: readonly Server[],
  service: string,
  nodes: readonly string[],
): Promise<void> {
  for (const { node, registry } of servers) {
    await waitFor(
      () => {
        const resolved = registry.resolve(service).map((instance) => instance.node);
        expect(resolved.sort()).toEqual([...nodes]);
        return true;
      },
      { describe: `${node.name} resolves ${service} to ${nodes.join(', ')}`, everyMs: 20 },
    );
  }
}

describe.each(runtimes)('with the %s runtime', (runtime) => {
  it('a service is registered, seen, changed, taken out, put back and deregistered everywhere', async () => {
    await using resources = new Resources();
    const servers = await cluster(resources, ['a', 'b', 'c'], runtime);
    const [a, b] = servers;
    const changes: ChangeSet[] = [];
    b.registry.watch('log', { healthy: false }).subscribe((change) => changes.push(change));
    const waiting = b.registry.waitFor('log', { signal: AbortSignal.timeout(20_000) });
    const log = await a.registry.register({
      service: 'log',
      port: 8_080,
      tags: ['v1'],
      meta: { shard: '7' },
      zone: 'eu',
    });
    // What one wrote oneself can be read at once.
    expect(a.registry.pick('log')).toBe(log.instance);
    const [seen] = await waiting;
    expect(seen).toMatchObject({
      node: 'a',
      id: 'log',
      address: '127.0.0.1',
      port: 8_080,
      tags: ['v1'],
      meta: { shard: '7' },
      zone: 'eu',
      status: 'passing',
      epoch: log.instance?.epoch,
      version: log.instance?.version,
    });
    await allResolve(servers, 'log', ['a']);

    await log.update({ port: 8_081, tags: ['v2'] });
    for (const { registry } of servers) {
      await waitFor(() => registry.pick('log', { tag: 'v2' })?.port === 8_081, {
        describe: 'the update is seen',
        everyMs: 20,
      });
    }
    await log.maintenance(true, 'a test');
    await allResolve(servers, 'log', []);
    expect(log.instance?.mode).toBe('maintenance');
    await log.maintenance(false);
    await allResolve(servers, 'log', ['a']);
    await log.drain({ graceMs: 1 });
    // The news has been sent as often as planned by then.
    await allResolve(servers, 'log', []);
    await log.deregister();
    for (const { registry } of servers) {
      await waitFor(() => registry.resolve('log', { healthy: false }).length === 0, {
        describe: 'it is deregistered',
        everyMs: 20,
      });
    }
    const revisions = changes.map(({ revision }) => revision);
    expect(revisions).toEqual([...revisions].sort((x, y) => x - y));
    expect(changes.at(-1)).toMatchObject({ instances: [], removed: [{ node: 'a' }] });
  });

  it('services of several nodes are balanced, get the same keys on all nodes, and are removed at a leave', async () => {
    await using resources = new Resources();
    const servers = await cluster(resources, ['a', 'b', 'c'], runtime);
    const [a, b, c] = servers;
    const definition = defineService('api');
    for (const { registry } of servers) await registry.register(definition, { port: 1 });
    await allResolve(servers, 'api', ['a', 'b', 'c']);
    const turns = [1, 2, 3].map(() => b.registry.pick('api', { strategy: 'round-robin' })?.node);
    expect(new Set(turns)).toEqual(new Set(['a', 'b', 'c']));
    const placed = servers.map(({ registry }) => registry.pick('api', { key: 'user 7' })?.node);
    expect(new Set(placed).size).toBe(1);
    expect(b.registry.pick('api', { near: true })?.node).toBe('b');
    await a.node.leave();
    await allResolve([b, c], 'api', ['b', 'c']);
    expect(b.registry.services.get('api')).toMatchObject({ instances: 2, healthy: 2 });
    await c.registry.close();
    await allResolve([b], 'api', ['b']);
    expect(await b.registry.stats()).toMatchObject({ owners: expect.any(Number), freezes: 0 });
  });

  it('function, TCP, TTL and event loop checks all run', async () => {
    await using resources = new Resources();
    const servers = await cluster(resources, ['a', 'b', 'c'], runtime);
    const [a, b] = servers;
    const listener = createServer((socket) => socket.destroy());
    await new Promise<void>((resolve) => {
      listener.listen(0, '127.0.0.1', resolve);
    });
    const { port } = listener.address() as AddressInfo;
    let verdict: CheckStatus = 'passing';
    const quick = { intervalMs: 100, rise: 1, fall: 1 };
    const log = await a.registry.register({
      service: 'log',
      port,
      checks: [
        { tcp: true, ...quick },
        { run: () => ({ status: verdict, output: `it is ${verdict}` }), ...quick },
        { ttlMs: 60_000 },
        { eventLoop: true, ...quick },
      ],
    });
    expect(log.instance?.status).toBe('critical');
    await log.report('ttl', 'passing', 'up');
    await allResolve(servers, 'log', ['a']);
    const [seen] = b.registry.resolve('log');
    expect(seen?.checks.map(({ name, status }) => `${name} ${status}`)).toEqual([
      'tcp passing',
      'function passing',
      'ttl passing',
      'event-loop passing',
    ]);
    verdict = 'warning';
    const warned = { name: 'function', status: 'warning' };
    await waitFor(
      () => {
        const [instance] = b.registry.resolve('log', { healthy: false });
        return instance?.checks.some(
          (check) => check.name === warned.name && check.status === warned.status,
        );
      },
      { describe: 'the warning is seen' },
    );
    const outputs = await waitFor(
      async () => {
        const said = await b.registry.outputs({ node: 'a', id: 'log' });
        // A busy main thread may be too late with an answer now and then.
        return said.some(({ output }) => output === 'it is warning') && said;
      },
      { describe: 'what the function said is told' },
    );
    expect(outputs).toContainEqual(expect.objectContaining({ kind: 'ttl', output: 'up' }));
    await expect(b.registry.outputs({ node: 'a', id: 'none' })).rejects.toMatchObject({
      code: 'ERR_NO_INSTANCE',
    });
    await new Promise((resolve) => {
      listener.close(resolve);
    });
    // By this check, and not by that of an event loop which others keep busy.
    await waitFor(() => log.instance?.checks[0]?.status === 'critical', {
      describe: 'the port is seen to be closed',
    });
    await allResolve(servers, 'log', []);
  });

  it('a service that stays critical for too long is deregistered, and its owner is notified', async () => {
    await using resources = new Resources();
    const servers = await cluster(resources, ['a', 'b', 'c'], runtime);
    const [a, b] = servers;
    const expired: unknown[] = [];
    a.registry.expired$.subscribe((expiry) => expired.push(expiry));
    const checks = [{ ttlMs: 60_000, deregisterCriticalAfterMs: 300 }];
    const log = await a.registry.register({ service: 'log', port: 1, checks });
    // The initial status is no result: it does not count.
    await log.report('ttl', 'critical');
    await waitFor(() => expired.length === 1, { describe: 'it expires', everyMs: 20 });
    expect(expired).toEqual([{ service: 'log', id: 'log', check: 'ttl' }]);
    expect(log.instance).toBeUndefined();
    await waitFor(() => b.registry.resolve('log', { healthy: false }).length === 0, {
      describe: 'it is gone elsewhere',
    });
    await a.registry.register({ service: 'log', port: 1 });
    await allResolve(servers, 'log', ['a']);
  });

  it('errors name the limit, and the services of others stay readable after a shutdown', async () => {
    await using resources = new Resources();
    const servers = await cluster(resources, ['a', 'b', 'c'], runtime);
    const [a, b] = servers;
    await expect(
      a.registry.register({ service: 'log', port: 1, meta: { big: 'x'.repeat(5_000) } }),
    ).rejects.toMatchObject({
      code: 'ERR_SERVICE_LIMIT',
      details: { limit: 'metaBytesMax', max: 4_096, value: 5_003 },
    });
    await a.registry.register({ service: 'log', port: 1 });
    await allResolve(servers, 'log', ['a']);
    let hasEnded = false;
    b.registry.watch('log').subscribe({ complete: () => (hasEnded = true) });
    const waiting = b.registry.waitFor('none');
    waiting.catch(() => undefined);
    await b.node.shutdown();
    expect(hasEnded).toBe(true);
    await expect(waiting).rejects.toMatchObject({ code: 'ERR_STATE' });
    expect(b.registry.resolve('log')).toHaveLength(1);
    await b.registry.close();
    await expect(createRegistry(b.node)).rejects.toMatchObject({ code: 'ERR_STATE' });
  });
});
