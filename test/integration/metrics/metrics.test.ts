/** The metrics of a node, as a scraper, an embedding program and its Prometheus client get them. */

import { Resolver } from 'node:dns/promises';
import { createNode, formatAddress } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { serveDns } from 'folkmoot/dns';
import { metricsText, registerMetrics } from 'folkmoot/metrics';
import { createRegistry } from 'folkmoot/registry';
import { AggregatorRegistry, Counter, Registry } from '@prometheus-io/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { risingIn, valuesIn } from '../../support/results/metric-lines.ts';
import { startHost } from '../../support/nodes/folkmoot-host.ts';
import { waitFor } from '../../support/results/wait-for.ts';

let node: FolkmootNode;
let base = '';

const read = async () => valuesIn((await metricsText(node)).text);

beforeAll(async () => {
  node = await createNode({ name: 'say "a\\b"', bind: '127.0.0.1:0', profile: 'local' });
  const registry = await createRegistry(node);
  await registry.register({ service: 'web', port: 80 });
  await registry.register({ service: 'web', id: 'web-2', port: 81, mode: 'draining' });
  const server = await serveConsulHttp(node, { listen: '127.0.0.1:0', readToken: 'secret' });
  base = `http://${formatAddress(server.address)}`;
});

afterAll(() => node.shutdown());

describe('the port for clients of Consul', () => {
  const ask = (path: string, headers: Readonly<Record<string, string>> = {}) =>
    fetch(base + path, { headers: { 'X-Consul-Token': 'secret', ...headers } });

  it.each(['/metrics', '/v1/agent/metrics?format=prometheus'])(
    'serves the metrics at %s',
    async (path) => {
      const response = await ask(path);
      expect(response.headers.get('Content-Type')).toBe('text/plain; version=0.0.4; charset=utf-8');
      const text = await response.text();
      const values = valuesIn(text);
      expect(text).toContain(String.raw`folkmoot_node_info{node="say \"a\\b\""} 1`);
      expect(values.get('folkmoot_members{status="alive"}')).toBe(1);
      expect(values.get('folkmoot_members{status="failed"}')).toBe(0);
      expect(values.get('folkmoot_service_instances{service="web",status="passing"}')).toBe(1);
      expect(values.get('folkmoot_service_instances{service="web",status="maintenance"}')).toBe(1);
    },
  );

  it('serves OpenMetrics to a client that asks for it', async () => {
    const response = await ask('/metrics', { Accept: 'application/openmetrics-text' });
    expect(response.headers.get('Content-Type')).toContain('application/openmetrics-text');
    expect(await response.text()).toMatch(/\n# EOF\n$/);
  });

  it('refuses metrics without a token, and counts its responses and blocking queries', async () => {
    const refused = 'folkmoot_http_requests_total{code="401"}';
    const before = (await read()).get(refused) ?? 0;
    const response = await fetch(`${base}/metrics`);
    expect(response.status).toBe(401);
    await response.text();
    expect((await read()).get(refused)).toBe(before + 1);

    const { headers } = await ask('/v1/catalog/nodes');
    const end = new AbortController();
    const path = `/v1/catalog/nodes?wait=5m&index=${headers.get('X-Consul-Index')}`;
    const waiting = fetch(base + path, {
      headers: { 'X-Consul-Token': 'secret' },
      signal: end.signal,
    }).catch(() => undefined);
    const waiters = async () => (await read()).get('folkmoot_http_requests_waiting');
    await waitFor(async () => (await waiters()) === 1);
    end.abort();
    await waiting;
    await waitFor(async () => (await waiters()) === 0);
  });
});

it('the metrics count DNS queries by their response code', async () => {
  await using server = await serveDns(node, { listen: '127.0.0.1:0' });
  const resolver = new Resolver();
  resolver.setServers([formatAddress(server.address)]);
  await resolver.resolveSrv('web.service.folkmoot');
  await expect(resolver.resolve4('nobody.service.folkmoot')).rejects.toThrow('ENOTFOUND');
  const values = await read();
  expect(values.get('folkmoot_dns_queries_total{rcode="NOERROR"}')).toBe(1);
  expect(values.get('folkmoot_dns_queries_total{rcode="NXDOMAIN"}')).toBe(1);
});

describe('a registry of @prometheus-io/client', () => {
  it.each([Registry.PROMETHEUS_CONTENT_TYPE, Registry.OPENMETRICS_CONTENT_TYPE] as const)(
    'serves Folkmoot’s metrics beside its own, merged or not, as %s',
    async (contentType) => {
      const [own, folkmoot] = [new Registry(), new Registry()];
      for (const register of [own, folkmoot]) register.setContentType(contentType);
      new Counter({ name: 'orders_total', help: 'Orders', registers: [own] }).inc();
      registerMetrics(node, folkmoot);
      const accept = contentType.split(';')[0];
      const { text } = await metricsText(node, accept);
      const merged = await Registry.merge([own, folkmoot]).metrics();
      const mergedValues = valuesIn(merged);
      expect(mergedValues.get('orders_total')).toBe(1);
      const names = (of: string) => [...valuesIn(of.replaceAll('.0"', '"')).keys()].toSorted();
      expect(names(merged).filter((name) => name !== 'orders_total')).toEqual(names(text));
      expect(mergedValues.get('folkmoot_members{status="alive"}')).toBe(1);
    },
  );

  it('shows the numbers of the cluster once over all workers, and sums their requests', async () => {
    const register = new Registry();
    registerMetrics(node, register);
    await fetch(`${base}/v1/status/leader`);
    const ofWorker = await register.getMetricsAsJSON();
    const [one, three] = await Promise.all(
      [[ofWorker], [ofWorker, ofWorker, ofWorker]].map(async (all) =>
        valuesIn(await AggregatorRegistry.aggregate(all).metrics()),
      ),
    );
    expect(three?.get('folkmoot_members{status="alive"}')).toBe(1);
    const requests = [...(one ?? [])].find(([name]) =>
      name.startsWith('folkmoot_http_requests_total'),
    );
    expect(three?.get(requests?.[0] ?? '')).toBe(3 * (requests?.[1] ?? 0));
  });

  it('is a required argument', () => {
    expect(() => registerMetrics(node, {} as never)).toThrow(/register/);
  });
});

it('no counter falls when the worker thread restarts', async () => {
  await using host = await startHost();
  const a = await host.createNode({ name: 'a', profile: 'local' });
  const b = await host.createNode({ name: 'b', profile: 'local' });
  await a.join(b.address);
  const probes = async () => valuesIn(await a.metrics()).get('folkmoot_probes_total') ?? 0;
  await waitFor(async () => (await probes()) >= 2);
  const before = await a.metrics();
  await host.killWorkers('exit');
  const restarts = async () => valuesIn(await a.metrics()).get('folkmoot_engine_restarts_total');
  await waitFor(async () => (await restarts()) === 1, { describe: 'a new thread' });
  const [was, is] = [valuesIn(before), valuesIn(await a.metrics())];
  expect(risingIn(before).length).toBeGreaterThan(30);
  const fallen = risingIn(before).filter((name) => (is.get(name) ?? 0) < (was.get(name) ?? 0));
  expect(fallen).toEqual([]);
  await waitFor(async () => (await probes()) > (was.get('folkmoot_probes_total') ?? 0));
});
