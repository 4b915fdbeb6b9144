/** The registry on a Consul with many services, a rate limit, narrow tokens and tokens that expire. */
// @module-tag long

import { randomUUID } from 'node:crypto';

import { connectConsul } from 'folkmoot/consul';
import type { ConsulOptions, Renewable } from 'folkmoot/consul';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { consulPeer, ConsulServer, consulToken } from '../support/servers/consul-server.ts';
import { everySecond, startHttpGate } from '../support/network/http-gate.ts';
import { keptWarnings } from '../support/results/kept-log.ts';
import { startMuteServer } from '../support/network/mute-server.ts';
import { resolved } from '../support/contracts/registry-contract.ts';
import { waitFor } from '../support/results/wait-for.ts';

const dump = '/v1/internal/ui/nodes';
const readNodes = 'node_prefix "" { policy = "read" }';
const names = Array.from({ length: 30 }, (_, at) => `service-${at}`);
let consul: ConsulServer;

describe.skipIf(consulPeer?.status !== 'ready')('a registry on Consul', () => {
  beforeAll(async () => {
    consul = await ConsulServer.start();
    await Promise.all(names.map((name) => register(name, name)));
  }, 60_000);
  afterAll(() => consul[Symbol.asyncDispose]());

  it('starts although the first server is silent', async () => {
    await using mute = await startMuteServer();
    await using registry = await connect({ url: [`http://127.0.0.1:${mute.port}`, consul.url] });
    expect(registry.resolve('consul')).toHaveLength(1);
  });

  it('reads once for each registration, and sees what a watch of the service sees', async () => {
    await using gate = await startHttpGate(consul.port);
    await using reader = await connect({ url: gate.url, ttlMs: 600_000 });
    await using single = await connect({ services: ['service-0'] });
    gate.answered.length = 0;
    for (const count of [2, 3, 4]) {
      await register('Service-0', `new-${count}`);
      await resolved(reader, 'service-0', count);
    }
    expect(gate.answered).toEqual([dump, dump, dump]);
    const expected = new Set(await resolved(single, 'service-0', 4));
    expect(new Set(reader.resolve('service-0'))).toEqual(expected);
  });

  it.each([
    ['with', 'service-1'],
    ['without', 'service-2'],
  ])('repeats only the reads that meet a rate limit, %s the node dump', async (how, name) => {
    await using gate = await startHttpGate(consul.port);
    const limit = everySecond();
    gate.refuse = (path) => (how === 'without' && path === dump ? 404 : limit(path));
    await using reader = await connect({ url: gate.url });
    const reads = gate.answered.filter((path) => path === `/v1/health/service/${name}`);
    expect(reads).toHaveLength(how === 'with' ? 0 : 1);
    await register(name, `${name}-new`);
    await resolved(reader, name, 2);
    await register(name, name, 81);
    await waitFor(() => reader.resolve(name).some(({ port }) => port === 81));
    expect(await reader.stats()).toMatchObject({ freezes: 0 });
  });

  it('stays with its agent if only the node dump fails', async () => {
    await using local = await startHttpGate(consul.port);
    await using other = await startHttpGate(consul.port);
    local.refuse = (path) => (path === dump ? 502 : undefined);
    other.refuse = (path) => (path === '/v1/status/leader' ? 503 : undefined);
    await using reader = await connect({ url: [local.url, other.url] });
    expect([reader.resolve('consul').length, other.answered]).toEqual([1, []]);
  });

  it('reads only the named services, and none of them when a check of another changes', async () => {
    await using gate = await startHttpGate(consul.port);
    await using reader = await connect({
      url: gate.url,
      services: names.slice(-12),
      ttlMs: 600_000,
    });
    const reads = () => gate.answered.filter((path) => path.startsWith('/v1/health/service/'));
    expect([reader.services.size, reads().length]).toEqual([12, 12]);
    // The named service comes last, so its change shows that the reader has passed the others.
    for (const id of ['service-10', 'service-11', 'service-29']) {
      const Check = { CheckID: id, Name: 'up', ServiceID: id, Status: 'critical' };
      await consul.put('catalog/register', { Node: 'other', Address: '127.0.0.1', Check });
    }
    await resolved(reader, 'service-29', 0);
    expect(reads().slice(12)).toEqual(['/v1/health/service/service-29']);
    expect(gate.answered).not.toContain(dump);
  });

  it("sees a node's new address before the periodic read of many named services", async () => {
    const Service = { Service: 'service-28', Port: 80 };
    await consul.put('catalog/register', { Node: 'moving', Address: '127.0.0.2', Service });
    await using reader = await connect({ services: names.slice(-12), ttlMs: 600_000 });
    const addresses = () => reader.resolve('service-28').map(({ address }) => address);
    await consul.put('catalog/register', { Node: 'moving', Address: '127.0.0.3' });
    await waitFor(() => addresses().includes('127.0.0.3'));
    expect(addresses()).not.toContain('127.0.0.2');
  });

  it('reads many named services although a proxy refuses the list of nodes', async () => {
    await using gate = await startHttpGate(consul.port);
    gate.refuse = (path) => (path === '/v1/catalog/nodes' ? 403 : undefined);
    await using reader = await connect({ url: gate.url, services: names.slice(-12) });
    expect(reader.services.size).toBe(12);
  });

  it('gets the whole catalog compressed', async () => {
    await using gate = await startHttpGate(consul.port);
    await using reader = await connect({ url: gate.url });
    const whole = await fetch(consul.url + dump, { headers: { 'X-Consul-Token': consulToken } });
    expect(reader.services.size).toBe(names.length + 1);
    expect(gate.bytes).toBeLessThan((await whole.text()).length / 4);
  });

  it('warns of a token without node:read, and follows a better one', async () => {
    const { warnings, logger } = keptWarnings();
    const rules = 'service "service-3" { policy = "read" }';
    let token = await issue(rules);
    await using reader = await connect({
      token: () => token.SecretID,
      address: '127.0.0.1',
      ttlMs: 1_000,
      logger,
    });
    expect(warnings).toMatchObject([{ reason: expect.stringContaining('node:read') }]);
    token = await issue(`${rules} ${readNodes}`);
    await resolved(reader, 'service-3', 1);
  });

  it('keeps the catalog up to date through renewals of a token with the least permissions', async () => {
    const rules = `service "web" { policy = "write" } ${readNodes}`;
    let token = await issue(rules);
    const renew = async () => {
      const old = token;
      token = await issue(rules);
      await revoke(old);
    };
    await using reader = await connect({ services: ['web'] });
    await using owner = await connect({ token: () => token.SecretID, ttlMs: 3_000 });
    const web = await owner.register('web', { port: 1, checks: [{ name: 'up', ttlMs: 600_000 }] });
    await resolved(reader, 'web', 1, { healthy: false });
    await revoke(token);
    await waitFor(() => owner.freeze.isFrozen);
    expect(owner.freeze).toMatchObject({
      isRefused: true,
      text: expect.stringContaining('ACL not found'),
    });
    token = await issue(rules);
    await waitFor(() => !owner.freeze.isFrozen);
    await web.report('up', 'passing');
    await resolved(reader, 'web', 1);
    await renew();
    await web.update({ tags: ['new'] });
    await waitFor(() => reader.resolve('web', { tag: 'new' }).length === 1);
    await renew();
    await web.deregister();
    await resolved(reader, 'web', 0, { healthy: false });
  });
});

function connect(more: Renewable<ConsulOptions>) {
  return connectConsul({ url: consul.url, token: consulToken, logger: false, ...more });
}

function register(Service: string, ID: string, Port = 80): Promise<number> {
  const Checks = [
    { CheckID: 'of-node', Name: 'disk', Status: 'warning' },
    { CheckID: ID, Name: 'up', ServiceID: ID, Status: 'passing' },
  ];
  return consul.put('catalog/register', {
    Node: 'other',
    Address: '127.0.0.1',
    Service: { Service, ID, Port },
    Checks,
  });
}

async function issue(Rules: string) {
  const token = { AccessorID: randomUUID(), SecretID: randomUUID() };
  await consul.put('acl/policy', { Name: token.AccessorID, Rules });
  await consul.put('acl/token', { ...token, Policies: [{ Name: token.AccessorID }] });
  return token;
}

async function revoke({ AccessorID }: { readonly AccessorID: string }): Promise<void> {
  const request = { method: 'DELETE', headers: { 'X-Consul-Token': consulToken } };
  expect(await (await fetch(`${consul.url}/v1/acl/token/${AccessorID}`, request)).json()).toBe(
    true,
  );
}
