/** What the Consul backend keeps on any agent with Consul's API: Consul's own, or Folkmoot's. */

import { connectConsul } from 'folkmoot/consul';
import type { ConsulOptions } from 'folkmoot/consul';
import type { Registry } from 'folkmoot/registry';
import { expect, it } from 'vitest';

import { consulToken as token } from '../servers/consul-server.ts';
import type { ConsulApi } from '../servers/consul-server.ts';
import { keptWarnings } from '../results/kept-log.ts';
import { resolved } from './registry-contract.ts';
import { waitFor } from '../results/wait-for.ts';

export function sharedConsulTests(
  consul: () => ConsulApi,
  registries: () => { readonly a: Registry; readonly b: Registry },
): void {
  const connect = (more: ConsulOptions): Promise<Registry> =>
    connectConsul({ url: consul().url, token, logger: false, ...more });

  it('is read by others as any service of Consul', async () => {
    const { a, b } = registries();
    const run = () => ({ status: 'warning' as const, output: 'slow' });
    const checks = [{ name: 'ready', run }];
    const settings = { tags: ['v2'], meta: { shard: '7' }, weight: 5, checks };
    const log = await a.register({ service: 'plain', port: 8_080, ...settings });
    await resolved(b, 'plain', 1);
    expect(await consul().get('health/service/plain')).toMatchObject([
      {
        Service: {
          ID: 'a/plain',
          Port: 8_080,
          Tags: ['v2'],
          Meta: { shard: '7' },
          Weights: { Passing: 5, Warning: 5 },
        },
        Checks: expect.arrayContaining([
          expect.objectContaining({ Name: 'ready', Status: 'warning', Output: 'slow' }),
        ]),
      },
    ]);
    await log.maintenance(true);
    await resolved(b, 'plain', 0);
    expect(await consul().get('agent/health/service/id/a%2Fplain')).toMatchObject({
      AggregatedStatus: 'maintenance',
    });
    await log.deregister();
  });

  it('reads what others have registered, whatever its name', async () => {
    const { a } = registries();
    const body = {
      ID: 'old 1',
      Name: 'Old_Service',
      Port: 99,
      Weights: { Passing: 10, Warning: 2 },
      Checks: [{ CheckID: 'c1', Name: 'theirs', TTL: '1h', Status: 'warning' }],
    };
    expect(await consul().put('agent/service/register', body)).toBe(200);
    const [seen] = await resolved(a, 'Old_Service', 1);
    const checks = [{ name: 'theirs', status: 'warning' }];
    const there = { node: 'consul-1', id: 'old 1', address: '127.0.0.1', port: 99 };
    expect(seen).toMatchObject({ ...there, weight: 10, warningWeight: 2, epoch: 0, checks });
    await consul().put('agent/service/maintenance/old%201?enable=true');
    await resolved(a, 'Old_Service', 0);
    await consul().put('agent/service/deregister/old%201');
    await resolved(a, 'Old_Service', 0, { healthy: false });
  });

  it('registers again what somebody else has deregistered', async () => {
    const { a, b } = registries();
    const log = await a.register({ service: 'tough', port: 1 });
    const [before] = await resolved(b, 'tough', 1);
    await consul().put('agent/service/deregister/a%2Ftough');
    const tough = await b.waitFor('tough', { signal: AbortSignal.timeout(10_000) });
    expect(tough).toMatchObject([{ epoch: before.epoch }]);
    await log.deregister();
  });

  it.concurrent(
    'repairs registrations that differ in the agent, but keeps what an operator has added',
    async () => {
      const { warnings, logger } = keptWarnings();
      await using owner = await connect({
        name: 'blind',
        services: ['other'],
        ttlMs: 1_000,
        logger,
      });
      const checks = [
        { name: 'beat', notes: 'n', ttlMs: 600_000, initialStatus: 'passing' },
      ] as const;
      const taggedAddresses = { grpc: { address: '10.1.2.3', port: 9 } };
      const kept = await owner.register({
        service: 'unseen',
        id: 'kept',
        tags: ['a'],
        taggedAddresses,
        weight: 0,
        checks,
      });
      await owner.register({ service: 'unseen', id: 'drains', port: 1, mode: 'draining' });
      await owner.register({ service: 'unseen', id: 'moved', port: 2 });
      const atAgent = async (list: string) =>
        (await consul().get(`agent/${list}`)) as Record<string, Record<string, unknown>>;
      const { Meta } = (await atAgent('services'))['blind/moved'] ?? {};
      await consul().put(`agent/service/maintenance/blind%2F${kept.id}?enable=true`);
      await consul().put('agent/service/register', { ID: 'blind/gone', Name: 'unseen', Meta });
      await waitFor(async () => !('blind/gone' in (await atAgent('services'))));
      expect(warnings).toEqual([]);
      expect(await atAgent('checks')).toHaveProperty(['_service_maintenance:blind/kept']);
      await consul().put('agent/service/register', {
        ID: 'blind/moved',
        Name: 'unseen',
        Port: 9,
        Meta,
      });
      await consul().put('agent/check/fail/blind%2Fkept%2Fcheck%2Fbeat');
      await waitFor(async () => (await atAgent('services'))['blind/moved']?.['Port'] === 2);
      await waitFor(
        async () => (await atAgent('checks'))['blind/kept/check/beat']?.['Status'] === 'passing',
      );
    },
  );

  it.concurrent(
    'accepts ids that are not valid in a URL path, and refuses such a service name at once',
    async () => {
      const { b } = registries();
      await using owner = await connect({ name: '/odd', ttlMs: 1_000 });
      const checks = [{ name: 'http://x/../up', ttlMs: 600_000 }];
      const web = await owner.register({
        service: 'odd',
        id: 'http://10.0.0.5:80/',
        port: 80,
        checks,
      });
      await web.report('http://x/../up', 'passing');
      expect(await resolved(b, 'odd', 1)).toMatchObject([
        { node: '/odd', id: 'http://10.0.0.5:80/' },
      ]);
      await web.deregister();
      await resolved(b, 'odd', 0, { healthy: false });
      await expect(owner.register({ service: 'a//b', port: 1 })).rejects.toThrow("without '//'");
    },
  );

  it('shows eight processes every kind of change among more services than connections', async () => {
    const names = Array.from({ length: 32 }, (_, index) => `quiet-${index}`);
    const put = (Name: string, more = {}) =>
      consul().put('agent/service/register', { Name, Port: 80, ...more });
    const [last = '', ...others] = names.toReversed();
    for (const name of others) await put(name);
    const readers = [await connect({ services: names })];
    while (readers.length < 8) readers.push(await connect({}));
    // Well within the time for which Consul holds a quiet query.
    const seen = (name: string, ports: readonly number[]) =>
      waitFor(() =>
        readers.every(
          (reader) =>
            reader
              .resolve(name)
              .map(({ port }) => port)
              .join() === ports.join(),
        ),
      );
    await put(last, { Check: { CheckID: 'last', TTL: '1h', Status: 'passing' } });
    await put('quiet-0', { Port: 81 });
    await seen(last, [80]);
    await seen('quiet-0', [81]);
    await consul().put('agent/check/fail/last');
    await seen(last, []);
    await consul().put('agent/check/register', { Name: 'of-node', TTL: '1h' });
    await seen('quiet-1', []);
    await consul().put('agent/check/deregister/of-node');
    await seen('quiet-1', [80]);
    expect(readers.filter(({ freeze }) => freeze.isFrozen)).toEqual([]);
    for (const reader of readers) await reader.close();
    for (const name of names) await consul().put(`agent/service/deregister/${name}`);
  });

  it('uses the next agent when one does not answer, and few connections for many services', async () => {
    const { a } = registries();
    const options = { url: ['http://127.0.0.1:1', consul().url], token, connectionsMax: 1 };
    const second = await connectConsul({ ...options, name: 'second', logger: false });
    await second.register({ service: 'second', port: 1 });
    const [seen] = await resolved(a, 'second', 1);
    expect(seen.address).toBe('127.0.0.1');
    await a.register({ service: 'third', port: 1 });
    await resolved(second, 'third', 1);
    await a.registrations.get('third')?.update({ tags: ['new'] });
    await second.waitFor('third', { tag: 'new', signal: AbortSignal.timeout(10_000) });
    await a.registrations.get('third')?.deregister();
    await second.close();
  });

  it('shows a reader of many named services each change of an instance without checks', async () => {
    await expectManyNamesFollowed(consul(), connect);
  });
}

/** One change at a time, so that no other change wakes the reader. Each wait ends long before its periodic read. */
export async function expectManyNamesFollowed(
  consul: ConsulApi,
  connect: (options: ConsulOptions) => Promise<Registry>,
): Promise<void> {
  const services = Array.from({ length: 9 }, (_, index) => `named-${index}`);
  const put = (ID: string, Port: number) =>
    consul.put('agent/service/register', { Name: 'named-0', ID, Port });
  await put('first', 1);
  await using reader = await connect({ services, ttlMs: 600_000 });
  const seen = (ports: readonly number[]) =>
    waitFor(
      () => {
        expect(reader.resolve('named-0').map(({ port }) => port)).toEqual(ports);
        return true;
      },
      { deadlineMs: 20_000 },
    );
  await seen([1]);
  await put('second', 2);
  await seen([1, 2]);
  await put('second', 3);
  await seen([1, 3]);
  await consul.put('agent/service/deregister/first');
  await seen([3]);
  await consul.put('agent/service/deregister/second');
}
