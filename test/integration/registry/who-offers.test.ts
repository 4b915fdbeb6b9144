/** Real processes play each row of the manual's table "Who offers an instance", and the real readers give its cells. */

import { execFile } from 'node:child_process';
import { Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { formatAddress, profiles } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { serveDns } from 'folkmoot/dns';
import { metricsText } from 'folkmoot/metrics';
import { createRegistry } from 'folkmoot/registry';
import type { ServiceInstance } from 'folkmoot/registry';
import { serveRpc } from 'folkmoot/rpc';
import { registryDispatcher } from 'folkmoot/undici';
import { request } from 'undici';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { Child } from '../../support/processes/child.ts';
import { Resources } from '../../support/processes/resources.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { at, embed } from '../../support/nodes/embedded.ts';

const pathOf = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const program = pathOf('who-offers-program.mjs');
const command = pathOf('../../../dist/agent/main.js');
const page = readFileSync(pathOf('../../../docs/reference/REGISTRY.md'), 'utf8');

const section = page.split(/^## /m).find((text) => text.startsWith('Who offers an instance\n'));
const [[, ...columns] = [], , ...rows] = (section?.match(/^\|.*/gm) ?? []).map((line) =>
  line
    .split('|')
    .slice(1, -1)
    .map((cell) => cell.trim()),
);

/** The states that the program knows, and how a reader sees that an instance has reached one. */
const states = {
  passing: ({ status }) => status === 'passing',
  warning: ({ status }) => status === 'warning',
  critical: ({ status }) => status === 'critical',
  late: ({ checks }) => checks[0]?.notes === '(timed out)',
  blocked: ({ checks }) => checks[0]?.notes === '(blocked)',
  draining: ({ mode }) => mode === 'draining',
  maintenance: ({ mode }) => mode === 'maintenance',
  failed: ({ nodeStatus }) => nodeStatus === 'failed',
  restarting: ({ isStale }) => isStale,
} satisfies Record<string, (instance: ServiceInstance) => boolean>;
type State = keyof typeof states;

/** Each row is a service of two instances: the subject of the row, and one other. */
const scenarios: Record<string, readonly [subject: State, other: State]> = {
  'passes its checks': ['passing', 'passing'],
  'has a warning': ['warning', 'passing'],
  'fails a check': ['critical', 'passing'],
  'times out, and another is healthy': ['late', 'passing'],
  'times out, like all others': ['late', 'late'],
  'is blocked, and another is healthy': ['blocked', 'passing'],
  'is blocked, and none is healthy': ['blocked', 'blocked'],
  'is draining': ['draining', 'passing'],
  'is in maintenance': ['maintenance', 'passing'],
  'is on a failed member': ['failed', 'passing'],
  'is on a failed member, in its grace period': ['restarting', 'passing'],
};
const serviceOf = (row: string): string => row.replaceAll(/\W+/g, '-');

/** The two instances of a service are in different processes, because a node holds only one copy of a partition. */
function ownerOf({ state, tags: [role] }: { state: State; tags: readonly string[] }): string {
  if (state === 'failed' || state === 'restarting') return 'killed';
  return `${state === 'blocked' ? 'blocked' : 'running'}-${role}`;
}

const tag = 'subject';
const layout = { count: 1, copies: 2, graceMs: 600_000 };
const resources = new Resources();
afterAll(() => resources[Symbol.asyncDispose]());

/** Opens all readers while the instances are well, and resolves when each instance is in its state. */
async function play() {
  // A pause of a busy machine must not freeze the registry.
  const node = resources.add(await embed('reader', { profile: profiles.lan }));
  const registry = await createRegistry(node, { freezeShare: 1 });
  const server = resources.add(
    createServer((_, response) => response.end('ok')).listen(0, '127.0.0.1'),
  );
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const instances = Object.entries(scenarios).flatMap(([row, pair]) =>
    pair.map((state, index) => {
      const [service, role] = [serviceOf(row), index === 0 ? tag : 'other'];
      return { service, tags: [role], port, state };
    }),
  );
  const owners = [...new Set(instances.map(ownerOf))].map((name) => {
    const own = instances.filter((one) => ownerOf(one) === name);
    const options = { name, bind: '127.0.0.1:0', seeds: [at(node)], logger: false };
    const args = [program, JSON.stringify({ options, instances: own, layout })];
    return {
      name,
      child: resources.add(new Child({ command: process.execPath, args, ipc: true })),
    };
  });
  const services = Object.keys(scenarios).map(serviceOf);
  const watched = new Map<string, readonly ServiceInstance[]>();
  const followed = new Map<string, AbortSignal>();
  const partitions = new Map(services.map((name) => [name, registry.partitions(name, layout)]));
  for (const name of services) {
    registry.watch(name, { tag }).subscribe((changes) => watched.set(name, changes.instances));
    registry.follow(name, (_, signal) => void followed.set(name, signal), { tag });
  }
  const holdersOf = (name: string) => partitions.get(name)?.holdersOf('key') ?? [];
  await waitFor(() => services.every((name) => holdersOf(name).length === 2));

  for (const { name, child } of owners) {
    if (name === 'killed') await child.kill();
    else child.process.send('begin');
  }
  const hasArrived = ({ service, tags, state }: (typeof instances)[number]): boolean =>
    registry
      .resolve(service, { healthy: false })
      .some((one) => one.tags[0] === tags[0] && states[state](one));
  // The first of the instances that all time out is critical until the last one has timed out too.
  const isKept = ({ isTimedOut }: ServiceInstance): boolean => isTimedOut === true;
  const overloaded = serviceOf('times out, like all others');
  await waitFor(
    () =>
      instances.every(hasArrived) && registry.resolve(overloaded, { healthy: false }).every(isKept),
  );
  const listen = '127.0.0.1:0';
  const resolver = new Resolver();
  resolver.setServers([formatAddress(resources.add(await serveDns(node, { listen })).address)]);
  const consul = formatAddress(resources.add(await serveConsulHttp(node, { listen })).address);
  const rpc = formatAddress(resources.add(await serveRpc(node, { listen })).address);
  const dispatcher = registryDispatcher(registry, { waitMs: 0 });
  resources.add({ [Symbol.asyncDispose]: () => dispatcher.destroy() });
  return { node, registry, watched, followed, holdersOf, resolver, consul, rpc, dispatcher };
}

let played: Awaited<ReturnType<typeof play>>;
beforeAll(async () => void (played = await play()), 60_000);

/** Whether a call succeeds. It may fail only with the given code. */
const succeeds = (call: Promise<unknown>, code: string): Promise<boolean> =>
  call.then(
    () => true,
    (error: NodeJS.ErrnoException) => (error.code === code ? false : Promise.reject(error)),
  );
const isSubject = ({ tags }: ServiceInstance): boolean => tags.includes(tag);

/** What each reader of a column says about the subject of a service. */
const readers: Record<
  string,
  (service: string, other: State) => Promise<readonly (boolean | string)[]>
> = {
  'look-ups, clients, DNS': async (service) => {
    const { registry, watched, resolver, dispatcher } = played;
    const host = `${tag}.${service}.service.folkmoot`;
    const giveUp = new AbortController();
    const waiting = registry
      .waitFor(service, { tag, signal: giveUp.signal })
      .then(Boolean, () => false);
    setImmediate(() => giveUp.abort());
    const call = request(`http://${host}/`, { dispatcher }).then(({ body }) => body.dump());
    return Promise.all(
      [
        registry.resolve(service).some(isSubject),
        registry.pick(service, { tag }) !== undefined,
        watched.get(service)?.length === 1,
        waiting,
        succeeds(call, 'ERR_NO_INSTANCE'),
        succeeds(resolver.resolveSrv(host), 'ENOTFOUND'),
      ].map((answer) => Promise.resolve(answer)),
    );
  },
  "`healthy: 'passing'`, Consul's `?passing`": async (service) => {
    const url = `http://${played.consul}/v1/health/service/${service}?passing&tag=${tag}`;
    const listed = (await (await fetch(url)).json()) as readonly unknown[];
    return [
      played.registry.resolve(service, { healthy: 'passing' }).some(isSubject),
      listed.length === 1,
    ];
  },
  'usable in `folkmoot instances`': async (service) => {
    const args = [command, 'instances', `-rpc-addr=${played.rpc}`, '-format=json', service];
    const { stdout } = await promisify(execFile)(process.execPath, args);
    const listed = JSON.parse(stdout) as readonly (ServiceInstance & { isUsable: boolean })[];
    // The manual advises this `where` to callers that want no blocked instance.
    const where = ({ status }: ServiceInstance): boolean => status !== 'critical';
    return [
      listed.some((one) => isSubject(one) && one.isUsable),
      played.registry.resolve(service, { where }).some(isSubject),
    ];
  },
  'holds its partitions': async (service) => [played.holdersOf(service).some(isSubject)],
  'default `follow`': async (service) => [played.followed.get(service)?.aborted === false],
  'status in metrics': async (service, other) => {
    const { text } = await metricsText(played.node);
    const series = new RegExp(
      `^folkmoot_service_instances\\{service="${service}",status="(\\w+)"\\} (\\d+)`,
      'gm',
    );
    const statuses = [...text.matchAll(series)].flatMap(([, status = '', count]) =>
      Array<string>(Number(count)).fill(status),
    );
    // The other instance either passes, or is in the same state as the subject.
    return other === 'passing' ? statuses.toSpliced(statuses.indexOf('passing'), 1) : statuses;
  },
};

it('the table has a row for each scenario, and a column for each reader', () => {
  expect(rows.map(([row]) => row)).toEqual(Object.keys(scenarios));
  expect(columns).toEqual(Object.keys(readers));
});

it.each(Object.entries(scenarios))(
  'the readers treat an instance that %s as the table says',
  async (row, [, other]) => {
    const cells = await Promise.all(
      Object.values(readers).map(async (read) => {
        const answers = await read(serviceOf(row), other);
        const words = answers.map((one) => (typeof one === 'string' ? one : one ? 'yes' : 'no'));
        return new Set(words).size === 1 ? words[0] : words.join();
      }),
    );
    expect([row, ...cells]).toEqual(rows.find(([name]) => name === row));
  },
);
