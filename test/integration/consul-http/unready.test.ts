/**
 * A node that does not know its cluster yet waits briefly, and then answers with an error, never with an empty list.
 */
// @module-tag long

import { Resolver } from 'node:dns/promises';

import { expect, it } from 'vitest';
import { createNode, formatAddress } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { serveDns } from 'folkmoot/dns';
import { createRegistry } from 'folkmoot/registry';
import { waitFor } from '../../support/results/wait-for.ts';

const anywhere = '127.0.0.1:0';

/** A node that is not ready while it is alone. */
async function lonely() {
  const node = await createNode({ name: 'lonely', bind: anywhere, minMembers: 2 });
  const http = await serveConsulHttp(node, { listen: anywhere, readToken: 'r' });
  const resolver = new Resolver({ timeout: 20_000, tries: 1 });
  resolver.setServers([formatAddress((await serveDns(node, { listen: anywhere })).address)]);
  const base = `http://${formatAddress(http.address)}`;
  return {
    node,
    resolver,
    probe: async () => (await fetch(`${base}/ready`)).status,
    ask: (path: string) => fetch(`${base}/v1/${path}?token=r`),
    [Symbol.asyncDispose]: () => node.shutdown(),
  };
}

it.concurrent(
  'a node that is not ready answers questions about the cluster with 503 and SERVFAIL, but answers those about itself',
  async () => {
    await using asked = await lonely();
    const paths = [
      'health/service/web',
      'catalog/services',
      'catalog/nodes',
      'internal/ui/services',
      'coordinate/node/other',
      'prometheus/http_sd',
      'status/leader',
    ];
    const names = ['web.service.folkmoot', 'other.node.folkmoot', 'elsewhere.test'];
    const [responses, codes] = await Promise.all([
      Promise.all(paths.map(asked.ask)),
      Promise.all(names.map((name) => asked.resolver.resolve4(name).catch(({ code }) => code))),
    ]);
    for (const { status, headers } of responses) {
      expect([status, headers.get('Retry-After')]).toEqual([503, '1']);
    }
    expect(codes).toEqual(['ESERVFAIL', 'ESERVFAIL', 'EREFUSED']);
    expect(await asked.probe()).toBe(503);
    for (const path of ['agent/self', 'agent/members', 'agent/services']) {
      expect((await asked.ask(path)).status).toBe(200);
    }
  },
);

it.concurrent(
  'a node lists the services in its first answer, and stays ready until it leaves',
  async () => {
    await using asked = await lonely();
    const owner = await createNode({ name: 'owner', bind: anywhere });
    await using _ = { [Symbol.asyncDispose]: () => owner.shutdown() };
    await (await createRegistry(owner)).register('web', { port: 80 });
    const byHttp = waitFor(async () => {
      const response = await asked.ask('catalog/service/web');
      return response.status !== 503 && response.json();
    });
    const byDns = waitFor(() =>
      asked.resolver
        .resolve4('web.service.folkmoot')
        .catch(({ code }) => code !== 'ESERVFAIL' && code),
    );
    await asked.node.join([formatAddress(owner.address)]);
    expect(await byHttp).toMatchObject([{ Node: 'owner' }]);
    expect(await byDns).toEqual(['127.0.0.1']);
    expect(await asked.probe()).toBe(200);
    asked.node.leave().catch(() => undefined);
    await waitFor(async () => (await asked.probe()) === 503);
  },
);
