/** A server is not offered at an address whose IP version it does not accept, unless a proxy accepts it there. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import * as net from 'node:net';
import { promisify } from 'node:util';

import * as grpc from '@grpc/grpc-js';
import Fastify from 'fastify';
import folkmoot from 'folkmoot/fastify';
import { createRegistry, readinessOf } from 'folkmoot/registry';
import type { Registry, ServeOptions } from 'folkmoot/registry';
import { startCluster } from 'folkmoot/testing';
import { describe, expect, it } from 'vitest';

import { hasIpv6 } from '../../support/machine/host.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { embed } from '../../support/nodes/embedded.ts';
import { ask, portOf } from './member.ts';

function warningLog() {
  const warnings: string[] = [];
  const warn = (_: unknown, text: string) =>
    void (text.includes('a server does not accept') && warnings.push(text));
  return { warnings, logger: { debug: () => {}, info: () => {}, warn, error: warn } };
}

async function memberAt(ip: string) {
  const { warnings, logger } = warningLog();
  const node = await embed('one', { bind: `${ip}:0`, runtime: 'inline', logger });
  const registry = await createRegistry(node);
  return { registry, warnings, [Symbol.asyncDispose]: () => node.stop() };
}

type Listen = { host: string; ipv6Only?: boolean };

const quick = { drainGraceMs: 0, health: () => true };

async function byServe(registry: Registry, listen: Listen, options: ServeOptions = {}) {
  const server = createServer((_, response) => response.end()).listen({ ...listen, port: 0 });
  await registry.serve('web', server, { ...quick, ...options });
  return server;
}

const byPlugin: typeof byServe = async (registry, listen, options) => {
  const app = Fastify().register(folkmoot, { registry, service: 'web', ...quick, ...options });
  await app.listen({ ...listen, port: 0 });
  await app.folkmoot.get('web')?.registered;
  return app.server;
};

/** Waits until each check has run, and expects that only the one of the IP version has failed. */
async function expectNotOffered(registry: Registry) {
  const [instance] = await registry.waitFor('web', { healthy: false });
  const failed = await waitFor(async () => {
    const critical = (await registry.outputs(instance!)).filter(
      ({ status }) => status !== 'passing',
    );
    return critical.every(({ output }) => output.includes('ECONNREFUSED')) && critical;
  });
  expect(failed).toMatchObject([{ name: 'ip-version' }]);
  expect([registry.resolve('web'), readinessOf(registry).status]).toEqual([[], 'critical']);
}

const ipv4Only = { host: '0.0.0.0' };
const ipv6Only = { host: '::', ipv6Only: true };

/** How the server listens, the address of its node, its options, and an address at which it answers. */
const mismatches: [Listen, string, ServeOptions, string][] = [
  [ipv4Only, '[::1]', {}, '127.0.0.1'],
  [ipv4Only, '127.0.0.1', { address: '::1' }, '127.0.0.1'],
];
if (process.platform === 'linux') mismatches.push([ipv6Only, '127.0.0.1', {}, '::1']);

describe.skipIf(!hasIpv6).each([
  ['serve', byServe],
  ['Fastify', byPlugin],
])('with %s', (_, offer) => {
  it.each(mismatches)(
    'a server with %j on a node at %s with %j is not offered',
    async (listen, ip, options, host) => {
      await using one = await memberAt(ip);
      const server = await offer(one.registry, listen, options);
      await expectNotOffered(one.registry);
      const answer = await ask(server, '/health', { host });
      expect(answer).toMatchObject({ code: 503, body: '{"status":"not reachable"}' });
      expect(one.warnings).toHaveLength(1);
    },
  );

  it.concurrent.each<[Listen, string, ServeOptions]>([
    [ipv4Only, '[::1]', { address: '::ffff:127.0.0.1' }],
    [ipv4Only, '127.0.0.1', {}],
    [ipv6Only, '[::1]', {}],
    [{ host: '' }, '[::1]', {}],
    [{ host: '' }, '127.0.0.1', {}],
  ])('a server with %j on a node at %s with %j needs no check', async (listen, ip, options) => {
    await using one = await memberAt(ip);
    const server = await offer(one.registry, listen, options);
    const [instance] = await one.registry.waitFor('web');
    const { code } = await ask(server, '/health', { host: instance!.address });
    expect([code, instance!.checks.length, one.warnings]).toEqual([200, 2, []]);
  });
});

it.skipIf(!hasIpv6 || process.platform !== 'linux')(
  'a server with ipv6Only is not offered although its port is taken at another IPv4 address',
  async () => {
    await using one = await memberAt('127.0.0.1');
    const server = createServer().listen({ ...ipv6Only, port: 0 });
    await once(server, 'listening');
    await using other = net.createServer().listen(portOf(server), '127.0.0.2');
    await once(other, 'listening');
    await one.registry.serve('web', server, quick);
    await expectNotOffered(one.registry);
  },
);

describe.skipIf(!hasIpv6)('a server on 0.0.0.0 whose node has an IPv6 address', () => {
  it('is not offered if it is a gRPC server', async () => {
    await using one = await memberAt('[::1]');
    const server = new grpc.Server();
    await promisify(server.bindAsync.bind(server))(
      '0.0.0.0:0',
      grpc.ServerCredentials.createInsecure(),
    );
    await one.registry.serve('web', server, quick);
    await expectNotOffered(one.registry);
  });

  it('is offered behind a proxy that forwards IPv6 to it', async () => {
    await using one = await memberAt('[::1]');
    const server = createServer().listen(0, '0.0.0.0');
    await once(server, 'listening');
    const port = portOf(server);
    const proxy = net.createServer((socket) => {
      const upstream = net.connect(port, '127.0.0.1');
      for (const end of [socket, upstream]) end.on('error', () => {});
      socket.pipe(upstream).pipe(socket);
    });
    await once(proxy.listen(port, '::1').unref(), 'listening');
    await one.registry.serve('web', server, quick);
    expect(await one.registry.waitFor('web')).toMatchObject([{ address: '::1', port }]);
    expect(await ask(server, '/health', { host: '::1' })).toMatchObject({ code: 200 });
    proxy.close();
  });

  it.each<[string, ServeOptions]>([
    ['a check of that name', { checks: [{ name: 'ip-version', run: () => true }] }],
    ['a host name', { address: 'localhost' }],
  ])('is offered with %s', async (_, options) => {
    await using one = await memberAt('[::1]');
    await byServe(one.registry, ipv4Only, options);
    await one.registry.waitFor('web');
    expect(one.warnings).toEqual([]);
  });

  it('keeps that check through an update of its own checks', async () => {
    await using one = await memberAt('[::1]');
    await byServe(one.registry, ipv4Only);
    await one.registry.registrations.get('web')?.update({ checks: [] });
    await expectNotOffered(one.registry);
  });
});

it.each<[string, ServeOptions, number]>([
  ['0.0.0.0', {}, 1],
  ['0.0.0.0', { address: 'fd00::99' }, 0],
  ['', {}, 0],
  ['::', {}, 0],
])(
  "the host '%s' with %j on a simulated IPv6 machine gives %i warnings",
  async (host, options, count) => {
    const { warnings, logger } = warningLog();
    const cluster = await startCluster({ nodes: ['one'], node: { logger } }, (node) =>
      createRegistry(node),
    );
    cluster.crash('one');
    cluster.restart('one', { ip: 'fd00::1' });
    await cluster.run(1_000);
    await cluster.call('one', async (registry) => {
      await byServe(registry, { host }, options);
      await registry.waitFor('web');
    });
    expect(warnings).toHaveLength(count);
  },
);
