/** The lists that concern the whole cluster skip most of its instances or their fields, and still agree with the full lists. */

import { createNode, formatAddress } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { createRegistry } from 'folkmoot/registry';
import type { FolkmootNode } from 'folkmoot';
import { expect, it, vi } from 'vitest';

import type { HealthCheck } from '../../../src/ports/consul-http/check-shapes.ts';
import type { ServiceEntry } from '../../../src/ports/consul-http/service-entry.ts';
import type { ServiceRegistry } from '../../../src/registry/service-registry.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const options = { bind: '127.0.0.1:0', profile: 'local', logger: false } as const;

async function portOf(node: FolkmootNode) {
  const { address } = await serveConsulHttp(node, { listen: '127.0.0.1:0' });
  const base = `http://${formatAddress(address)}/v1/`;
  return {
    get: async <T>(path: string): Promise<T[]> => (await fetch(base + path)).json() as Promise<T[]>,
    put: async (path: string, body?: object): Promise<void> => {
      const init = { method: 'PUT', body: JSON.stringify(body) };
      expect((await fetch(`${base}agent/${path}`, init)).status).toBe(200);
    },
  };
}

type Port = Awaited<ReturnType<typeof portOf>>;

/** `expected` has the checks that do not pass, each as its status and id. */
async function expectTroubles({ get }: Port, expected: readonly string[]): Promise<void> {
  const troubles = async (): Promise<string[]> =>
    (await get<HealthCheck>('health/state/any'))
      .filter(({ Status }) => Status !== 'passing')
      .map(({ Status, CheckID }) => `${Status} ${CheckID}`);
  await waitFor(async () => (await troubles()).toSorted().join() === expected.toSorted().join(), {
    describe: `the troubles are: ${expected.join()}`,
  });
  const all = await get<HealthCheck>('health/state/any');
  for (const state of ['passing', 'warning', 'critical', 'unknown']) {
    expect(await get(`health/state/${state}`)).toEqual(
      all.filter(({ Status }) => Status === state),
    );
  }
  for (const summary of await get<{ Name: string }>('internal/ui/services')) {
    const entries = await get<ServiceEntry>(`health/service/${summary.Name}`);
    const count = (status: string): number =>
      entries.flatMap(({ Checks }) => Checks).filter(({ Status }) => Status === status).length;
    expect(summary).toMatchObject({
      Nodes: entries.map(({ Node }) => Node?.Node),
      ChecksPassing: count('passing'),
      ChecksWarning: count('warning'),
      ChecksCritical: count('critical'),
    });
  }
}

it('the lists of checks by state and the overview follow each kind of trouble, and its end', async () => {
  await using node = await createNode({ name: 'a', ...options });
  await using other = await createNode({ name: 'b', ...options });
  const [reader, owner] = [await portOf(node), await portOf(other)];
  await node.join([formatAddress(other.address)]);
  const check = (CheckID: string, Status: string) => ({
    CheckID,
    Name: CheckID,
    Status,
    TTL: '1h',
  });
  const Checks = [check('slow', 'warning'), check('down', 'critical')];
  await owner.put('service/register', { Name: 'web', Checks });
  await owner.put('service/register', { Name: 'db' });
  await owner.put('service/maintenance/db?enable=true');
  await owner.put('check/register', check('disk', 'warning'));
  const first = [
    'warning slow',
    'critical down',
    'warning disk',
    'critical _service_maintenance:db',
  ];
  await expectTroubles(reader, first);
  await expectTroubles(await portOf(node), first);

  await owner.put('check/pass/down');
  await owner.put('service/maintenance/db?enable=false');
  await owner.put('maintenance?enable=true');
  await expectTroubles(reader, ['warning slow', 'warning disk', 'critical _node_maintenance']);

  await owner.put('maintenance?enable=false');
  await owner.put('check/fail/disk');
  await owner.put('service/deregister/web');
  await expectTroubles(reader, ['critical disk']);

  await other.shutdown();
  await expectTroubles(reader, ['critical disk', 'critical serfHealth']);
  await expectTroubles(await portOf(node), ['critical disk', 'critical serfHealth']);
  await node.forceLeave('b');
  await expectTroubles(reader, []);
});

it('the list of critical checks reads no list of all instances or members', async () => {
  await using node = await createNode({ name: 'a', ...options });
  const registry = (await createRegistry(node)) as unknown as ServiceRegistry;
  const { get, put } = await portOf(node);
  await put('service/register', { Name: 'web', Check: { TTL: '1h' } });
  const reads = [vi.spyOn(registry, 'listed'), vi.spyOn(node.members$, 'getSnapshot')];
  expect(await get('health/state/critical')).toMatchObject([{ CheckID: 'service:web' }]);
  for (const read of reads) expect(read).not.toHaveBeenCalled();
});
