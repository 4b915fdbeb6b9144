/** What people register with Consul is found at another agent, by HTTP and DNS. */
// @module-tag long

import { Resolver } from 'node:dns/promises';

import { afterAll, beforeAll, expect, it } from 'vitest';
import { Resources } from '../../support/processes/resources.ts';
import { startHttpAgent } from '../../support/agents/http-agent.ts';
import type { HttpAgent } from '../../support/agents/http-agent.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const resources = new Resources();
const resolver = new Resolver();
let owner: HttpAgent;
let other: HttpAgent;

beforeAll(async () => {
  owner = resources.add(await startHttpAgent({ name: 'Web-1' }));
  other = resources.add(await startHttpAgent({ name: 'other', seed: owner }));
  resolver.setServers([`127.0.0.1:${other.dnsPort}`]);
});

afterAll(() => resources[Symbol.asyncDispose]());

async function put(path: string, body?: object): Promise<void> {
  const url = `http://127.0.0.1:${owner.httpPort}/v1/agent/${path}`;
  const response = await fetch(url, { method: 'PUT', body: JSON.stringify(body) });
  expect([response.status, await response.text()]).toEqual([200, '']);
}

const ask = (path: string) => fetch(`http://127.0.0.1:${other.httpPort}/v1/${path}`);
const get = async (path: string) => JSON.parse(await (await ask(path)).text());

/** Registers a service, and returns its entry at the other agent. */
async function register(body: { readonly Name: string } & Record<string, unknown>) {
  await put('service/register', body);
  return waitFor(async () => (await get(`health/service/${body.Name}`))[0]);
}

it.concurrent.each(['node_exporter', 'OrderService', 'shop.srv.auth'])(
  'the name %s is shown as it was written',
  async (Name) => {
    expect((await register({ Name, Port: 9_100 })).Service.Service).toBe(Name);
    expect(Object.keys(await get('catalog/services'))).toContain(Name);
    // In DNS a dot separates a tag from the name, as in Consul.
    if (Name.includes('.')) return;
    expect(await resolver.resolve4(`${Name}.service.consul`)).toEqual(['127.0.0.1']);
  },
);

it.concurrent('services, tags and nodes are found in any letter case', async () => {
  await register({ Name: 'billing', Port: 8_080, Tags: ['Primary'] });
  for (const path of [
    'health/service/Billing',
    'health/service/billing?tag=pRIMARY&near=WEB-1',
    'catalog/service/BILLING',
    'catalog/node/web-1',
    'catalog/node-services/WEB-1',
    'internal/ui/node/web-1',
  ]) {
    expect(await (await ask(path)).text(), path).toMatch(/"Web-1".*"billing",.*\["Primary"]/);
  }
  expect(await get('health/node/web-1')).toContainEqual(expect.objectContaining({ Node: 'Web-1' }));
  expect(await resolver.resolveSrv('PRIMARY.Billing.service.consul')).toMatchObject([
    { name: 'Web-1.node.consul', port: 8_080 },
  ]);
});

it.concurrent('a request that waits in another letter case is woken', async () => {
  const index = (await ask('health/service/LATE')).headers.get('X-Consul-Index');
  const woken = get(`health/service/LATE?index=${index}`);
  await put('service/register', { Name: 'Late', Port: 1 });
  expect(await woken).toMatchObject([{ Service: { Service: 'Late' } }]);
});

it.concurrent('the list of services has each spelling of a name', async () => {
  await register({ Name: 'twice', Port: 1 });
  expect(await get('catalog/services')).not.toHaveProperty('Twice');
  await put('service/register', { ID: 'twice-2', Name: 'Twice', Port: 2 });
  await waitFor(async () => 'Twice' in (await get('catalog/services')));
  expect(await get('health/service/twice')).toHaveLength(2);
});

it.concurrent('a service without a port has an address, but is no target', async () => {
  expect((await register({ Name: 'worker' })).Service.Port).toBe(0);
  expect(await resolver.resolve4('worker.service.consul')).toEqual(['127.0.0.1']);
  await expect(resolver.resolveSrv('worker.service.consul')).rejects.toThrow('ENODATA');
  expect(await get('prometheus/http_sd?service=worker')).toEqual([]);
});

it.concurrent('a hundred services of one agent arrive', async () => {
  const addresses = Array.from({ length: 100 }, (_, index) => `127.0.1.${index + 1}`);
  await Promise.all(
    addresses.map((Address) =>
      put('service/register', { ID: Address, Name: 'exporter', Address, Port: 9_100 }),
    ),
  );
  await waitFor(async () => (await get('health/service/exporter')).length === 100);
  expect(new Set(await resolver.resolve4('exporter.service.consul'))).toEqual(new Set(addresses));
});

it.concurrent('many long tags arrive in their order', async () => {
  const Tags = [
    'traefik.http.routers.files.rule=Host(`files.example.net`) && PathPrefix(`/api`)',
    ...Array.from(
      { length: 38 },
      (_, index) => `traefik.http.middlewares.m${index}.retry.attempts=4`,
    ),
    'traefik.enable=true',
  ];
  expect((await register({ Name: 'files', Port: 443, Tags })).Service.Tags).toEqual(Tags);
});

it.concurrent('an address is shown as it was given, also if it is that of the node', async () => {
  const { Service } = await register({ Name: 'given', Address: '127.0.0.1', Port: 80 });
  expect(Service.Address).toBe('127.0.0.1');
  expect(await get('catalog/service/given')).toMatchObject([{ ServiceAddress: '127.0.0.1' }]);
  await put('service/register', { Name: 'given', Port: 80 });
  await waitFor(async () => (await get('catalog/service/given'))[0].ServiceAddress === '');
});

it.concurrent('tagged addresses arrive', async () => {
  const TaggedAddresses = {
    grpc: { Address: 'grpc://127.0.0.4:9000', Port: 9_000 },
    lan_ipv6: { Address: '::1', Port: 9_000 },
  };
  const { Service } = await register({ Name: 'books', Port: 9_000, TaggedAddresses });
  expect(Service.TaggedAddresses).toEqual(TaggedAddresses);
  expect(await resolver.resolve6('books.service.consul')).toEqual(['::1']);
});

it.concurrent('an instance has its warning weight while it warns', async () => {
  const Weights = { Passing: 10, Warning: 1 };
  const Check = { CheckID: 'load', Name: 'Load', Notes: 'per core', TTL: '1h', Status: 'warning' };
  const { Service, Checks } = await register({ Name: 'pg', Port: 5_432, Weights, Check });
  expect(Service.Weights).toEqual(Weights);
  expect(Checks[1]).toMatchObject({
    CheckID: 'load',
    Name: 'Load',
    Notes: 'per core',
    Type: 'ttl',
  });
  const weight = async () => (await resolver.resolveSrv('pg.service.consul'))[0]?.weight;
  expect(await weight()).toBe(1);
  await put('check/pass/load');
  await waitFor(async () => (await weight()) === 10);
});

it.concurrent('the reason for maintenance arrives', async () => {
  await register({ Name: 'disks', Port: 1 });
  await put('service/maintenance/disks?enable=true&reason=new+disk');
  const check = await waitFor(async () => (await get('health/checks/disks'))[0]);
  expect(check).toMatchObject({ CheckID: '_service_maintenance:disks', Notes: 'new disk' });
  await expect(resolver.resolve4('disks.service.consul')).rejects.toThrow('ENOTFOUND');
});

it('a critical check of a node takes all its services out', async () => {
  await register({ Name: 'hosted', Port: 1 });
  const passing = 'health/service/hosted?passing';
  const index = (await ask(passing)).headers.get('X-Consul-Index');
  const woken = get(`${passing}&index=${index}`);
  await put('check/register', { Name: 'memory', TTL: '1h' });
  expect(await woken).toEqual([]);
  const check = { Node: 'Web-1', CheckID: 'memory', ServiceID: '', Status: 'critical' };
  expect(await get('health/state/critical')).toContainEqual(expect.objectContaining(check));
  await expect(resolver.resolve4('hosted.service.consul')).rejects.toThrow('ENOTFOUND');
  await put('check/pass/memory');
  await waitFor(async () => (await get(passing)).length === 1);
  expect(await resolver.resolve4('hosted.service.consul')).toEqual(['127.0.0.1']);
});

it('an agent that restarts never says that a healthy service has no instances', async () => {
  await register({ Name: 'steady', Port: 1 });
  // Its seed answers only when the agent has been asked.
  owner.process.signal('SIGSTOP');
  const restarted = other.restart('SIGTERM');
  const probe = async () => (await fetch(`http://127.0.0.1:${other.httpPort}/ready`)).text();
  await waitFor(async () => (await probe()) === 'starting', { deadlineMs: 60_000 });
  const answers = Promise.all([
    ask('health/service/steady?passing').then(async (one) => (one.ok ? one.text() : one.status)),
    resolver.resolve4('steady.service.consul').catch(({ code }) => code),
  ]);
  await probe();
  owner.process.signal('SIGCONT');
  const [byHttp, byDns] = await answers;
  expect(String(byHttp)).toMatch(/"steady"|^503$/);
  expect(String(byDns)).toMatch(/^(?:127\.0\.0\.1|ESERVFAIL)$/);
  await restarted;
  expect(await get('health/service/steady?passing')).toHaveLength(1);
});
