/** What every registry keeps, whatever it is on: gossip, or a server. One call a file, which starts one server. */

import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';

import { defineService } from 'folkmoot/registry';
import type { ChangeSet, Registry, ServiceInput, ServiceInstance } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { fetch } from 'undici';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { Child } from '../processes/child.ts';
import { LogCluster, moveLogExample } from '../example-logs/log-server.ts';
import { expectLogSurvives } from '../example-logs/log-scenario.ts';
import { expectReplaced, expectServedUntilStopped } from './serving-contract.ts';
import { waitFor } from '../results/wait-for.ts';

/** How a process of its own opens a registry: what `offering-process.mjs` takes. */
export interface ProcessSetting {
  readonly module: string;
  readonly open: string;
  readonly options: object;
  /** The options of a node that `options` are to have, in the pool of Consul. */
  readonly member?: object;
  readonly join?: readonly string[];
}

/** Where registries meet. */
export interface RegistryFixture extends AsyncDisposable {
  /** Opens a registry of this name, with all its own, as another process would. */
  open(
    name: string,
    options?: { readonly zone?: string; readonly ttlMs?: number },
  ): Promise<Registry>;
  processSetting(name: string): Promise<ProcessSetting>;
  /** What happens to servers; there is none with gossip. */
  readonly server?: ServerFaults;
}

export interface ServerFaults {
  /** Breaks all connections to it, and refuses new ones. */
  cut(): Promise<void>;
  /** Lets them through again. */
  mend(): Promise<void>;
  /** Kills the server and starts it again. It may lose what it knew. */
  restart(): Promise<void>;
}

export interface Contract {
  readonly title: string;
  readonly start: () => Promise<RegistryFixture>;
  readonly hasServer: boolean;
  /** The length of the id in the widest record. Default 200. */
  readonly wideIdLength?: number;
  /** Whether the tests cannot run here. */
  readonly skip?: boolean;
  /** Tests of its own, in the same fixture. */
  readonly also?: (registries: () => { readonly a: Registry; readonly b: Registry }) => void;
}

export const offeringProcess = fileURLToPath(
  new URL('../nodes/offering-process.mjs', import.meta.url),
);

/** Longer than any TTL in these tests. */
const deadlineMs = 40_000;

export function describeRegistry(contract: Contract): void {
  const { title, start, hasServer, wideIdLength = 200, skip = false, also } = contract;
  describe.skipIf(skip)(`a registry on ${title}`, () => {
    let fixture: RegistryFixture;
    let a: Registry;
    let b: Registry;

    beforeAll(async () => {
      fixture = await start();
      a = await fixture.open('a', { zone: 'eu-1' });
      b = await fixture.open('b');
    });

    afterAll(async () => {
      await a?.close();
      await b?.close();
      await fixture?.[Symbol.asyncDispose]();
    });

    it('shows others a service as it was registered, changed and deregistered', async () => {
      const meta = { shard: '7', 'with.dots and spaces': 'ä "quoted"\n', 'folkmoot-node': 'mine' };
      const input = { service: 'whole', id: 'w/1 ü', address: '10.1.2.3', port: 8_080 };
      const whole = await a.register({ ...input, meta, tags: ['v2', 'b'], weight: 0 });
      expect(a.resolve('whole')).toEqual([whole.instance]);
      const [seen] = await resolved(b, 'whole', 1);
      const { nodeStatus, mode, status, isStale } = seen;
      expect({ nodeStatus, mode, status, isStale }).toEqual({
        nodeStatus: 'alive',
        mode: 'serving',
        status: 'passing',
        isStale: false,
      });
      expect(seen).toMatchObject({
        ...input,
        node: 'a',
        tags: ['v2', 'b'],
        weight: 0,
        zone: 'eu-1',
      });
      expect({ ...seen.meta }).toEqual(meta);

      await whole.update({ tags: ['v3'], meta: {}, weight: 7, port: 8_081 });
      const after = await b.waitFor('whole', {
        tag: 'v3',
        signal: AbortSignal.timeout(deadlineMs),
      });
      expect(after).toMatchObject([{ port: 8_081, weight: 7, tags: ['v3'], meta: {} }]);
      expect(after[0]?.version).toBeGreaterThan(seen.version);

      await whole.deregister();
      expect(a.resolve('whole', { healthy: false })).toEqual([]);
      await resolved(b, 'whole', 0, { healthy: false });
    });

    it('shows others all fields of a wide record, and finds it in any letter case', async () => {
      const pairs = Array.from({ length: 64 }, (_, index) => [`key-${index}`, `value ü ${index}`]);
      const fields = {
        service: 'Shop/node_exporter.v2',
        id: 'i'.repeat(wideIdLength),
        tags: ['Primary', 'x'.repeat(1_024), 'Primary'],
        meta: { ...Object.fromEntries(pairs), long: 'ä'.repeat(400) },
        taggedAddresses: { grpc: { address: 'grpc://10.1.2.3:9000', port: 9_000 } },
        weight: 10,
        warningWeight: 0,
        enableTagOverride: true,
        restartGraceMs: 5_000,
      };
      const check = { name: 'beat', id: 'heart', title: 'Heart beat', notes: 'two\nlines' };
      const checks = [{ ...check, ttlMs: 600_000, initialStatus: 'passing' }] as const;
      await using wide = await a.register({ ...fields, checks });
      const [seen] = await resolved(b, 'shop/NODE_EXPORTER.v2', 1);
      expect(seen).toMatchObject({ ...fields, port: 0, checks: [{ ...check, kind: 'ttl' }] });
      expect(b.resolve(fields.service, { tag: 'PRIMARY' })).toHaveLength(1);

      await wide.maintenance(true, 'new disk');
      await waitFor(
        () => b.resolve(fields.service, { healthy: false })[0]?.maintenanceReason === 'new disk',
        { deadlineMs },
      );
      await wide.deregister();
      await resolved(b, fields.service, 0, { healthy: false });
    });

    it('serves a server, follows it, and stops in order', async () => {
      await expectServedUntilStopped('served', { owner: await fixture.open('serves'), reader: b });
    });

    it('lists a service that replaces one whose removal is under way', async () => {
      await expectReplaced('successor', { owner: a, reader: b });
    });

    it('is ready', async () => {
      await b.ready();
      expect(b.isReady).toBe(true);
    });

    it('publishes statuses and outputs, and hides unhealthy instances from others', async () => {
      const checks = [
        { name: 'beat', ttlMs: 600_000 },
        { name: 'fn', run: () => 'degraded' },
      ];
      const checked = await a.register({ service: 'checked', port: 1, checks });
      await resolved(b, 'checked', 1, { healthy: false });
      expect(b.resolve('checked')).toEqual([]);
      await checked.report('beat', 'passing', 'all is fine');
      const [seen] = await resolved(b, 'checked', 1);
      expect(seen.status).toBe('warning');
      expect(seen.checks).toEqual([
        { name: 'beat', status: 'passing', kind: 'ttl' },
        { name: 'fn', status: 'warning', kind: 'function' },
      ]);
      await waitFor(async () => {
        const outputs = await b.outputs(seen);
        return outputs.find(({ name }) => name === 'beat')?.output === 'all is fine';
      });
      await checked.report('beat', 'critical', 'no longer');
      await resolved(b, 'checked', 0);
      await checked.deregister();
    });

    it('takes a service out for maintenance and for a drain, and puts it back', async () => {
      const log = await a.register({ service: 'moded', port: 1 });
      await resolved(b, 'moded', 1);
      await log.maintenance(true, 'new disk');
      await resolved(b, 'moded', 0);
      expect(b.resolve('moded', { healthy: false })).toMatchObject([{ mode: 'maintenance' }]);
      await log.maintenance(false);
      await resolved(b, 'moded', 1);
      await log.drain({ graceMs: 0 });
      await waitFor(() => b.resolve('moded', { healthy: false })[0]?.mode === 'draining');
      await log.update({ mode: 'serving' });
      await resolved(b, 'moded', 1);
      await log.deregister();
    });

    it('emits changes that add up to what is there', async () => {
      const seen = new Map<string, ServiceInstance>();
      const subscription = b
        .watch('watched', { healthy: false })
        .subscribe((set) => fold(seen, set));
      const both = [
        await a.register({ service: 'watched', port: 1 }),
        await b.register({ service: 'watched', port: 2 }),
      ];
      await waitFor(() => seen.size === 2);
      await both[0]?.update({ tags: ['new'] });
      await waitFor(() => seen.get('a watched')?.tags[0] === 'new');
      expect([...seen.values()]).toEqual(
        expect.arrayContaining([...b.resolve('watched', { healthy: false })]),
      );
      expect(b.services.get('watched')).toMatchObject({ instances: 2, healthy: 2, tags: ['new'] });
      for (const one of both) await one.deregister();
      await waitFor(() => seen.size === 0 && !b.services.has('watched'));
      subscription.unsubscribe();
    });

    it('gives metadata the type of its definition, and all strategies', async () => {
      const typed = defineService('typed', { meta: numbers });
      await a.register(typed, { port: 1, meta: { shard: '7' } });
      await b.register({ service: 'typed', port: 2, meta: { shard: 'none' } });
      await resolved(b, 'typed', 2);
      expect(b.resolve(typed).map(({ meta }) => meta.shard)).toEqual([7]);
      expect(a.pick('typed', { key: 'x' })?.node).toBe(b.pick('typed', { key: 'x' })?.node);
      expect(a.resolve('typed', { strategy: 'zone-first' })[0]?.node).toBe('a');
      expect(b.resolve('typed', { zone: 'eu-1', near: true })).toHaveLength(1);
      for (const registry of [a, b]) await registry.registrations.get('typed')?.deregister();
    });

    it('chooses instances by their metadata, and follows its changes', async () => {
      const where = ({ meta }: ServiceInstance) => meta['version'] === '2';
      const seen = new Map<string, ServiceInstance>();
      const subscription = b.watch('versioned', { where }).subscribe((set) => fold(seen, set));
      await using old = await a.register('versioned', { id: 'old', meta: { version: '1' } });
      await using next = await a.register('versioned', { id: 'next', meta: { version: '2' } });
      await resolved(b, 'versioned', 2);
      expect(b.resolve('versioned', { where })).toMatchObject([{ id: 'next' }]);
      await old.update({ meta: { version: '2' } });
      await next.update({ meta: { version: '3' } });
      await waitFor(() => [...seen.keys()].join() === 'a old', { deadlineMs });
      expect(b.pick('versioned', { where })?.id).toBe('old');
      subscription.unsubscribe();
    });

    it('lets an HTTP client call a service by name', async () => {
      await using server = await startHttp();
      const registration = await a.register({
        service: 'web',
        address: '127.0.0.1',
        port: server.port,
      });
      await resolved(b, 'web', 1);
      const dispatcher = registryDispatcher(b);
      const response = await fetch('http://web.service.folkmoot/', { dispatcher });
      expect(await response.text()).toBe('hello');
      await dispatcher.close();
      await registration.deregister();
    });

    it('drops the instance of a killed process, and lists it once after its restart', async () => {
      const service = { service: 'mortal', address: '127.0.0.1', port: 9_999 };
      await using first = await offer('mortal-1', service);
      await resolved(b, 'mortal', 1);
      await first.kill();
      await resolved(b, 'mortal', 0);
      await using again = await offer('mortal-1', service);
      await resolved(b, 'mortal', 1);
      await waitFor(() => b.resolve('mortal', { healthy: false }).length === 1);
      await again.kill();
    });

    it('deregisters all its services when it is closed', async () => {
      const c = await fixture.open('c');
      await c.register({ service: 'closing', port: 1 });
      await resolved(b, 'closing', 1);
      await c.close();
      await resolved(b, 'closing', 0, { healthy: false });
      await expect(c.register({ service: 'closing', port: 1 })).rejects.toMatchObject({
        code: 'ERR_STATE',
      });
    });

    also?.(() => ({ a, b }));

    describe.runIf(hasServer)('when its server fails', { tags: 'long' }, () => {
      it('keeps the known instances as stale, and catches up without duplicates', async () => {
        const { server } = fixture as Required<RegistryFixture>;
        const far = await a.register({ service: 'far', port: 1 });
        const near = await b.register({ service: 'near', port: 1 });
        await resolved(b, 'far', 1);
        const seen = new Map<string, ServiceInstance>();
        const subscription = b.watch('far').subscribe((set) => fold(seen, set));
        await server.cut();
        await waitFor(() => b.freeze.isFrozen && a.freeze.isFrozen);
        expect(b.freeze).toMatchObject({ reason: 'disconnected' });
        expect(b.resolve('far')).toMatchObject([{ node: 'a', isStale: true }]);
        expect(b.resolve('near')).toMatchObject([{ node: 'b', isStale: false }]);
        // What is changed meanwhile is written later.
        await near.update({ tags: ['changed'] });
        const late = await b.register({ service: 'late', port: 1 });
        expect(b.resolve('late')).toHaveLength(1);
        await far.deregister();
        await server.mend();
        await waitFor(() => !b.freeze.isFrozen && !a.freeze.isFrozen, { deadlineMs });
        await resolved(a, 'late', 1);
        await a.waitFor('near', { tag: 'changed', signal: AbortSignal.timeout(deadlineMs) });
        await resolved(b, 'far', 0);
        expect(seen.size).toBe(0);
        subscription.unsubscribe();
        for (const one of [near, late]) await one.deregister();
      });

      it(
        'carries the log example, changed in one line, while its servers are killed and cut off',
        { tags: 'night' },
        async () => {
          const { server } = fixture as Required<RegistryFixture>;
          await using cluster = new LogCluster(
            3,
            moveLogExample(await fixture.processSetting('log')),
          );
          await expectLogSurvives(cluster, {
            records: 40,
            also: async (producer) => {
              await resolved(b, 'log', 6);
              await server.cut();
              await producer.writes(40);
              await server.mend();
              await waitFor(() => !b.freeze.isFrozen && !a.freeze.isFrozen, { deadlineMs });
            },
          });
        },
      );

      it('is never without an instance while the server restarts, and registers all again', async () => {
        const { server } = fixture as Required<RegistryFixture>;
        // What is missing is held for one TTL, and on a busy machine a server takes seconds to serve all again.
        const both = [
          await fixture.open('keeps-1', { ttlMs: 10_000 }),
          await fixture.open('keeps-2', { ttlMs: 10_000 }),
        ];
        for (const [index, registry] of both.entries()) {
          await registry.register({ service: 'kept', port: index + 1 });
        }
        for (const registry of both) await resolved(registry, 'kept', 2);
        const counts = new Set<number>();
        const watches = both.map((registry) =>
          registry.watch('kept').subscribe(({ instances }) => counts.add(instances.length)),
        );
        await server.restart();
        await waitFor(() => [a, b, ...both].every(({ freeze }) => !freeze.isFrozen), {
          deadlineMs,
        });
        const fresh = await fixture.open('fresh');
        await resolved(fresh, 'kept', 2);
        for (const registry of both) {
          await waitFor(() => registry.resolve('kept').every(({ isStale }) => !isStale));
        }
        expect([...counts]).toEqual([2]);
        for (const watch of watches) watch.unsubscribe();
        for (const registry of [fresh, ...both]) await registry.close();
      });
    });

    async function offer(name: string, service: ServiceInput): Promise<Child> {
      const setting = { ...(await fixture.processSetting(name)), service };
      const args = [offeringProcess, JSON.stringify(setting)];
      const child = new Child({ command: process.execPath, args });
      await waitFor(
        () => {
          if (child.hasEnded) throw new Error(child.text());
          return child.text().includes('registered');
        },
        { describe: `${name} registers`, deadlineMs },
      );
      return child;
    }
  });
}

/** Waits until exactly so many instances are resolved. */
export async function resolved(
  registry: Registry,
  service: string,
  count: number,
  options: { readonly healthy?: boolean } = {},
): Promise<[ServiceInstance, ...ServiceInstance[]]> {
  return waitFor(
    () => {
      const instances = registry.resolve(service, options);
      expect(instances).toHaveLength(count);
      return instances as [ServiceInstance, ...ServiceInstance[]];
    },
    { describe: `${count} of ${service} are resolved`, deadlineMs },
  );
}

/** Applies a change-set to what was seen before, and fails if it does not fit. */
function fold(seen: Map<string, ServiceInstance>, set: ChangeSet): void {
  const key = ({ node, id }: ServiceInstance): string => `${node} ${id}`;
  for (const one of set.removed) expect(seen.delete(key(one))).toBe(true);
  for (const one of set.added) {
    expect(seen.has(key(one))).toBe(false);
    seen.set(key(one), one);
  }
  for (const one of set.changed) seen.set(key(one), one);
  expect(seen.size).toBe(set.instances.length);
}

/** A validator of Standard Schema for metadata with one number. */
const numbers = {
  '~standard': {
    version: 1 as const,
    vendor: 'test',
    validate: (meta: unknown) => {
      const shard = Number((meta as Record<string, string>)['shard']);
      return Number.isNaN(shard) ? { issues: [{ message: 'no number' }] } : { value: { shard } };
    },
  },
};

async function startHttp(): Promise<AsyncDisposable & { readonly port: number }> {
  const server = createServer((_request, response) => response.end('hello'));
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve);
  });
  return {
    port: (server.address() as AddressInfo).port,
    [Symbol.asyncDispose]: async () => {
      server.closeAllConnections();
      await new Promise((resolve) => {
        server.close(resolve);
      });
    },
  };
}
