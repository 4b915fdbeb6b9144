/** How a registry on any store handles lost connections, lost entries and its own outdated entries. */
// @module-tag io

import { firstValueFrom } from 'rxjs';
import { describe, expect, it } from 'vitest';

import type { Entry } from '../../../src/backends/backend.ts';
import { FullError } from '../../../src/backends/transport/connection-error.ts';
import { resolveServerOptions } from '../../../src/backends/settings/server-options.ts';
import { openServerRegistry } from '../../../src/backends/server-registry.ts';
import {
  writeTimeoutMs,
  withdrawalTimeoutMs,
} from '../../../src/backends/session/write-timeouts.ts';
import { Deferred } from '../../../src/utils/deferred.ts';
import { FolkmootError } from '../../../src/model/error.ts';
import type { Registry } from '../../../src/registry/api.ts';
import { keptWarnings } from '../../support/results/kept-log.ts';
import { recordOf } from '../../support/fakes/service-record.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { FakeClock } from '../../support/fakes/fake-clock.ts';
import { FakeServer } from '../../support/fakes/fake-backend.ts';
import { pass, passUntil, pauseOn } from './pass-time.ts';

const ttlMs = 15_000;

interface Opened {
  readonly registry: Registry;
  readonly clock: FakeClock;
  readonly warnings: readonly Record<string, unknown>[];
}

async function open(server: FakeServer, name = 'a'): Promise<Opened> {
  const clock = new FakeClock();
  const { warnings, logger } = keptWarnings();
  const options = resolveServerOptions({ name, ttlMs, logger });
  const registry = await openServerRegistry(server.connect(), options, {
    clock,
    random: () => 0.5,
    pause: pauseOn(clock),
  });
  return { registry, clock, warnings };
}

function entryOf(node: string, more: Partial<Entry> = {}): Entry {
  const record = recordOf('log', { address: '10.0.0.9', port: 80 });
  return { node, record, epoch: 1, version: 1, isAlive: true, outputs: [], ...more };
}

describe('a registry on a server', () => {
  it('waits longer and longer for a lost server, and writes what changed meanwhile', async () => {
    const server = new FakeServer();
    const { registry, clock } = await open(server);
    server.fail();
    await waitFor(() => registry.freeze.isFrozen);
    const log = await registry.register({ service: 'log', port: 1 });
    expect(registry.resolve('log')).toEqual([log.instance]);
    expect(server.entries.size).toBe(0);
    const before = server.log.length;
    await pass(clock, 60_000);
    // Within a minute: some while the wait doubles, and then one each 7.5 s.
    expect(server.log.length - before).toBeGreaterThan(8);
    expect(server.log.length - before).toBeLessThan(20);
    server.isDown = false;
    await passUntil(clock, () => !registry.freeze.isFrozen);
    expect([...server.entries.keys()]).toEqual(['a/log']);
    await registry.close();
    expect(server.entries.size).toBe(0);
    expect(clock.timers).toBe(0);
  });

  it('keeps the entries that vanished during an outage until their owners have had time to return', async () => {
    const server = new FakeServer();
    server.set(entryOf('b'));
    const { registry, clock } = await open(server);
    const counts: number[] = [];
    registry.watch('log').subscribe(({ instances }) => counts.push(instances.length));
    server.fail();
    await waitFor(() => registry.freeze.isFrozen);
    expect(registry.resolve('log')).toMatchObject([{ isStale: true, nodeStatus: 'alive' }]);
    server.entries.set('b/log', entryOf('b', { isAlive: false }));
    server.isDown = false;
    await passUntil(clock, () => !registry.freeze.isFrozen);
    expect(registry.resolve('log')).toMatchObject([{ isStale: true }]);
    server.set(entryOf('b'));
    expect(registry.resolve('log')).toMatchObject([{ isStale: false }]);
    await pass(clock, ttlMs);
    expect(registry.resolve('log')).toHaveLength(1);
    // Without a lost connection, it counts at once.
    server.set(entryOf('b', { isAlive: false }));
    expect(registry.resolve('log')).toEqual([]);
    expect(Math.min(...counts.slice(0, -1))).toBe(1);
    await registry.close();
  });

  it('keeps for one TTL the entries that a server drops after a silence shorter than a timeout', async () => {
    const server = new FakeServer();
    for (const node of ['dropped', 'dead', 'back']) server.set(entryOf(node));
    const { registry, clock } = await open(server);
    const shown = () =>
      Object.fromEntries(
        registry
          .resolve('log', { healthy: false })
          .map(({ node, isStale, nodeStatus }) => [node, isStale ? 'stale' : nodeStatus]),
      );
    // No answer can come within one step of the clock.
    clock.pass(0.6 * ttlMs);
    server.delete('dropped/log');
    await pass(clock, 500);
    server.delete('back/log');
    server.set(entryOf('dead', { isAlive: false }));
    expect(shown()).toEqual({ dropped: 'stale', dead: 'stale', back: 'stale' });
    server.set(entryOf('back'));
    await pass(clock, ttlMs - 1_000);
    expect(shown()).toEqual({ dropped: 'stale', dead: 'stale', back: 'alive' });
    await pass(clock, 1_500);
    expect(shown()).toEqual({ dead: 'failed', back: 'alive' });
    await registry.close();
  });

  it('notices a silence that ends only the shorter lease of another owner', async () => {
    const server = new FakeServer();
    server.set(entryOf('b', { ttlMs: 3_000 }));
    const { registry, clock } = await open(server);
    await pass(clock, ttlMs / 3);
    clock.pass(2_000);
    server.delete('b/log');
    expect(registry.resolve('log')).toMatchObject([{ node: 'b', isStale: true }]);
    await registry.close();
  });

  it("ignores the maintenance mode in a restored backup, but accepts the owner's next update", async () => {
    const server = new FakeServer();
    const known = entryOf('b', { version: 9 });
    const record = { ...known.record, mode: 'maintenance' } as const;
    server.set(known);
    const { registry, clock } = await open(server);
    server.fail();
    await waitFor(() => registry.freeze.isFrozen);
    server.set({ ...known, record, version: 3 });
    server.isDown = false;
    await passUntil(clock, () => !registry.freeze.isFrozen);
    expect(registry.resolve('log')).toMatchObject([{ isStale: true }]);
    server.set({ ...known, record, version: 4 });
    expect(registry.resolve('log')).toEqual([]);
    await registry.close();
  });

  it('keeps its instances while the connection is lost a second time', async () => {
    const server = new FakeServer();
    server.set(entryOf('b'));
    const { registry, clock } = await open(server);
    server.fail();
    await waitFor(() => registry.freeze.isFrozen);
    server.entries.clear();
    server.isDown = false;
    await passUntil(clock, () => !registry.freeze.isFrozen);
    server.fail();
    await pass(clock, 2 * ttlMs);
    expect(registry.resolve('log')).toMatchObject([{ node: 'b', isStale: true }]);
    await registry.close();
  });

  it('logs a changing reason for a lost connection less and less often, and reminds of a steady one', async () => {
    const server = new FakeServer();
    const { registry, clock, warnings } = await open(server);
    server.downText = () => `request ${server.log.length} has failed`;
    server.fail();
    await pass(clock, 400_000);
    expect(warnings).toHaveLength(7);
    server.downText = () => 'wrong password';
    await pass(clock, 100_000);
    expect(warnings.slice(7)).toMatchObject([
      { reason: 'wrong password' },
      { reason: 'wrong password' },
    ]);
    server.isDown = false;
    await passUntil(clock, () => !registry.freeze.isFrozen);
    const before = warnings.length;
    server.fail();
    await waitFor(() => registry.freeze.isFrozen);
    expect(warnings).toHaveLength(before + 1);
    await registry.close();
  });

  it('neither freezes nor holds anything back when a proxy ends its idle watches', async () => {
    const server = new FakeServer();
    server.set(entryOf('b'));
    const { registry, clock } = await open(server);
    for (let round = 0; round < 3; round += 1) {
      await pass(clock, 10_000);
      server.endWatches();
    }
    await pass(clock, 500);
    server.delete('b/log');
    expect(registry.resolve('log')).toEqual([]);
    expect(await registry.stats()).toMatchObject({ freezes: 0 });
    await registry.close();
  });

  it('holds what vanishes between two watches for a TTL', async () => {
    const server = new FakeServer();
    server.set(entryOf('b'));
    const { registry, clock } = await open(server);
    await pass(clock, 1_000);
    server.entries.clear();
    server.endWatches();
    await pass(clock, ttlMs - 1_000);
    expect(registry.resolve('log')).toMatchObject([{ isStale: true }]);
    await pass(clock, ttlMs / 3 + 1_000);
    expect(registry.resolve('log')).toEqual([]);
    await registry.close();
  });

  it('drops a dead instance although outages come more often than its grace period lasts', async () => {
    const server = new FakeServer();
    server.set(entryOf('b'));
    const { registry, clock } = await open(server);
    const counts: number[] = [];
    for (let round = 0; round < 3; round += 1) {
      server.fail();
      await pass(clock, 500);
      server.entries.clear();
      server.isDown = false;
      await pass(clock, 8_000);
      counts.push(registry.resolve('log').length);
    }
    expect([counts[0], counts[2]]).toEqual([1, 0]);
    await registry.close();
  });

  it('waits only once for a server that hangs, and writes when the server answers', async () => {
    const server = new FakeServer();
    const { registry, clock } = await open(server);
    const back = new Deferred();
    server.hang = back.promise;
    const registering = registry.register({ service: 'log', port: 1 });
    await waitFor(() => server.log.includes('put a/log'));
    clock.pass(writeTimeoutMs);
    await (await registering).update({ port: 2 });
    back.resolve();
    await waitFor(() => server.entries.get('a/log')?.record.port === 2);
    await registry.close();
  });

  it.each([
    ['drain', (registry: Registry) => registry.drain({ graceMs: 0 }), 'draining'],
    ['maintenance', (registry: Registry) => registry.maintenance(true), 'maintenance'],
    ['close', (registry: Registry) => registry.close(), undefined],
  ])('waits in %s until a slow server has the change', async (_name, withdraw, mode) => {
    const server = new FakeServer();
    const { registry, clock } = await open(server);
    await registry.register({ service: 'log', port: 1 });
    const back = new Deferred();
    server.hang = back.promise;
    server.log.length = 0;
    const stored = withdraw(registry).then(() => server.entries.get('a/log')?.record.mode);
    await waitFor(() => server.log.some((request) => request.endsWith('a/log')));
    await pass(clock, 2 * writeTimeoutMs);
    back.resolve();
    await pass(clock, 1_000);
    expect(await stored).toBe(mode);
    await registry.close();
  });

  it('stops waiting for a drain when the server stays silent, and then closes at once', async () => {
    const server = new FakeServer();
    const backend = server.connect();
    server.connect = () => ({
      ...backend,
      renew: async (...given) => (await server.hang, backend.renew(...given)),
    });
    const { registry, clock } = await open(server);
    const log = await registry.register({ service: 'log', port: 1 });
    server.hang = new Deferred().promise;
    server.log.length = 0;
    const draining = log.drain({ graceMs: 0 });
    await waitFor(() => server.log.includes('put a/log'));
    await pass(clock, withdrawalTimeoutMs + 1_000);
    await draining;
    await registry.close();
    expect(server.log).toContain('close');
  });

  it('still tells a late subscriber whether it was frozen when it closed', async () => {
    const { registry } = await open(new FakeServer());
    await registry.close();
    expect(await firstValueFrom(registry.freeze$)).toEqual({ isFrozen: false });
  });

  it('repairs the entries that a restored backup brings back, and logs repeats once with a count', async () => {
    const server = new FakeServer();
    const { registry, clock, warnings } = await open(server);
    const gone = await registry.register({ service: 'log', id: 'gone', port: 1 });
    const moved = await registry.register({ service: 'log', id: 'moved', port: 2 });
    const backup = [...server.entries.values()];
    await gone.deregister();
    await moved.update({ port: 3 });
    for (let round = 0; round < 13; round += 1) {
      for (const entry of backup) server.set(entry);
      await pass(clock, ttlMs / 3);
      expect([...server.entries.values()]).toMatchObject([{ record: { id: 'moved', port: 3 } }]);
    }
    expect(warnings.map(({ unsaid }) => unsaid)).toEqual([undefined, 11]);
    await registry.close();
  });

  it('replaces what a former process has left under its name or at its address', async () => {
    const server = new FakeServer();
    const old = recordOf('old', { address: '10.0.0.1', port: 1 });
    server.set(entryOf('a', { record: old }));
    server.set(entryOf('before', { record: recordOf('log', { address: '10.0.0.1', port: 80 }) }));
    server.set(entryOf('other'));
    const { registry } = await open(server);
    expect([...server.entries.keys()].sort()).toEqual(['before/log', 'other/log']);
    await registry.register({ service: 'log', port: 80 });
    expect([...server.entries.keys()].sort()).toEqual(['a/log', 'other/log']);
    expect(registry.resolve('log')).toHaveLength(2);
    await registry.close();
  });

  it('does not fight with a newer process of its name', async () => {
    const server = new FakeServer();
    const { registry, clock } = await open(server);
    await registry.register({ service: 'log', port: 80 });
    server.set(entryOf('a', { epoch: clock.now() + 1_000 }));
    const puts = (): number => server.log.filter((line) => line === 'put a/log').length;
    expect(puts()).toBe(1);
    clock.pass(60_000);
    await new Promise(setImmediate);
    expect(puts()).toBe(1);
    server.delete('a/log');
    await waitFor(() => puts() === 2);
    await registry.close();
  });

  it('rolls back a change that the server refuses, and keeps the previous registration', async () => {
    const server = new FakeServer();
    const { registry } = await open(server);
    const log = await registry.register({ service: 'log', port: 80 });
    server.refuse = ({ record }) =>
      record.tags.includes('bad') ? new FolkmootError('ERR_BACKEND', 'no', {}) : undefined;
    const refused = { code: 'ERR_BACKEND' };
    await expect(log.update({ tags: ['bad'] })).rejects.toMatchObject(refused);
    await waitFor(() => registry.resolve('log')[0]?.tags.length === 0);
    const bad = registry.register({ service: 'bad', port: 1, tags: ['bad'] });
    await expect(bad).rejects.toMatchObject(refused);
    expect(registry.resolve('bad', { healthy: false })).toEqual([]);
    expect([...server.entries.keys()]).toEqual(['a/log']);
    await registry.close();
  });

  it('shows a foreign entry beside a Folkmoot entry with the same node and id', async () => {
    const server = new FakeServer();
    const { registry } = await open(server);
    await registry.register({ service: 'log', port: 80 });
    // As the agent of Consul on a machine that has the name of this process.
    const foreign = recordOf('log', { address: '10.0.0.1', port: 81 });
    server.set(entryOf('a', { record: { ...foreign, id: 'log' }, epoch: 0 }));
    expect(new Set(registry.resolve('log').map(({ port }) => port))).toEqual(new Set([80, 81]));
    await registry.close();
  });
});

describe('a registry on a server that refuses', () => {
  const refusal = new FolkmootError('ERR_BACKEND', 'the token has expired', {});
  const check = { name: 'up', ttlMs: 600_000, initialStatus: 'passing' } as const;

  it.each([refusal, new FullError('full')])(
    'removes what it cannot mark as unhealthy, and returns: %s',
    async (error) => {
      const server = new FakeServer();
      const { registry, clock } = await open(server);
      const resting = await registry.register({ service: 'resting', port: 1 });
      const sick = await registry.register({ service: 'sick', port: 2, checks: [check] });
      const slow = await registry.register({ service: 'slow', port: 3, checks: [check] });
      server.refuse = () => error;
      await resting.maintenance(true);
      await sick.report('up', 'critical');
      await slow.report('up', 'warning');
      expect([...server.entries.keys()]).toEqual(['a/slow']);
      server.refuse = () => undefined;
      await passUntil(clock, () => server.entries.size === 3);
      expect(server.entries.get('a/resting')?.record.mode).toBe('maintenance');
      await registry.close();
    },
  );

  it('does not apply a refused change of the mode later', async () => {
    const server = new FakeServer();
    const { registry, clock } = await open(server);
    const log = await registry.register({ service: 'log', port: 1, mode: 'maintenance' });
    server.refuse = () => refusal;
    await expect(log.maintenance(false)).rejects.toMatchObject({ code: 'ERR_BACKEND' });
    server.refuse = () => undefined;
    await pass(clock, ttlMs);
    expect(server.entries.get('a/log')?.record.mode).toBe('maintenance');
    await registry.close();
  });

  it('shows the refusal that follows an outage in its freeze', async () => {
    const server = new FakeServer();
    const backend = server.connect();
    let isRefused = false;
    server.connect = () => ({
      ...backend,
      renew: (...given) => (isRefused ? Promise.reject(refusal) : backend.renew(...given)),
    });
    const { registry, clock } = await open(server);
    server.fail();
    await pass(clock, 1_000);
    expect(registry.freeze).not.toHaveProperty('isRefused');
    isRefused = true;
    await pass(clock, ttlMs);
    expect(registry.freeze).toMatchObject({
      isRefused,
      text: expect.stringContaining('has expired'),
    });
    expect(await registry.stats()).toMatchObject({ freezes: 1 });
    await registry.close();
  });
});
