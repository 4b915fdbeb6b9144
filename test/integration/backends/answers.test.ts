/** Answers that the servers of the other tests do not give: those of other releases, of proxies, and too large ones. */
// @module-tag long

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

import { connectConsul } from 'folkmoot/consul';
import { connectEtcd } from 'folkmoot/etcd';
import { describe, expect, it } from 'vitest';

import { keptWarnings } from '../../support/results/kept-log.ts';
import { waitFor } from '../../support/results/wait-for.ts';

type Handler = (request: IncomingMessage, response: ServerResponse, body: string) => unknown;

async function mock(handle: Handler) {
  const server = createServer((request, response) => {
    text(request).then(
      (body) => handle(request, response, body),
      () => undefined,
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.asyncDispose]: async () => {
      server.closeAllConnections();
      await once(server.close(), 'close');
    },
  };
}

const line = (value: unknown) => `${JSON.stringify(value)}\n`;
const header = { revision: '1' };
const options = { address: '127.0.0.1', ttlMs: 1_000, logger: false } as const;

/** Answers as an empty etcd does. */
const emptyEtcd: Handler = ({ url }, response) => {
  if (url === '/v3/watch') return response.write(line({ result: { created: true } }));
  const lease = { header, ID: '7', TTL: '3' };
  return response.end(line(url === '/v3/lease/keepalive' ? { result: lease } : lease));
};

describe.concurrent('a registry on etcd', () => {
  it('asks for JSON, so that the gateway does not act under its own name', async () => {
    const accepted = new Set<unknown>();
    await using etcd = await mock((request, response, body) => {
      accepted.add(request.headers.accept);
      return emptyEtcd(request, response, body);
    });
    await using registry = await connectEtcd({ ...options, url: etcd.url });
    await registry.register('web', { port: 80 });
    expect([...accepted]).toEqual(['application/json']);
  });

  const invalid = 'etcdserver: invalid auth token';
  it.each([
    ['in a stream of 3.6', 401, { error: { code: 16, message: invalid } }],
    ['in a stream of 3.5', 200, { error: { grpc_code: 16, http_code: 401, message: invalid } }],
    ['by the revision of 3.4', 500, { code: 2, message: 'auth: revision in header is old' }],
    [
      'by the revision of 3.5',
      400,
      { code: 3, message: 'etcdserver: revision of auth store is old' },
    ],
  ])(
    'logs in again and renews its lease when its token is refused %s',
    async (_how, status, error) => {
      let valid = 'first';
      const renewedBy = new Set<unknown>();
      const watches: string[] = [];
      await using etcd = await mock((request, response, body) => {
        const { url, headers } = request;
        if (url === '/v3/auth/authenticate') return response.end(line({ token: valid }));
        if (url === '/v3/watch') watches.push(body);
        if (url !== '/v3/lease/keepalive') return emptyEtcd(request, response, body);
        if (headers.authorization !== valid) return response.writeHead(status).end(line(error));
        renewedBy.add(valid);
        return emptyEtcd(request, response, body);
      });
      await using registry = await connectEtcd({
        ...options,
        url: etcd.url,
        user: 'u',
        password: 'p',
      });
      await registry.register({ service: 'web', port: 80 });
      await waitFor(() => renewedBy.has('first'));
      valid = 'second';
      await waitFor(() => renewedBy.has('second'));
      // One for each layout, each in a request of its own: the session was never lost.
      expect(watches.map((body) => Object.keys(JSON.parse(body)))).toEqual([
        ['create_request'],
        ['create_request'],
      ]);
    },
  );

  it('is refused at once if it may read but not watch', async () => {
    const cancel_reason = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied';
    await using etcd = await mock((request, response, body) =>
      request.url === '/v3/watch'
        ? response.write(line({ result: { created: true, canceled: true, cancel_reason } }))
        : emptyEtcd(request, response, body),
    );
    await expect(connectEtcd({ ...options, url: etcd.url })).rejects.toThrow(
      /permissions of its roles/,
    );
  });

  it('names the gateway if etcd does not know its paths', async () => {
    // etcd 3.4 gives this answer if its configuration file does not turn the gateway on.
    await using etcd = await mock((_, response) =>
      response.writeHead(404).end('404 page not found\n'),
    );
    await expect(connectEtcd({ ...options, url: etcd.url })).rejects.toThrow(
      'enable-grpc-gateway: true',
    );
  });

  it('freezes while a rate limit lets nothing through, and thaws afterwards', async () => {
    let isLimited = false;
    await using etcd = await mock((request, response, body) =>
      isLimited ? response.writeHead(429).end() : emptyEtcd(request, response, body),
    );
    await using registry = await connectEtcd({ ...options, url: etcd.url });
    isLimited = true;
    await waitFor(() => registry.freeze.isFrozen);
    expect(registry.freeze).toMatchObject({ text: expect.stringContaining('429') });
    isLimited = false;
    await waitFor(() => !registry.freeze.isFrozen);
  });

  it('moves its watches away from a member that fails a write', async () => {
    let watched = 0;
    await using first = await mock((request, response, body) =>
      request.url === '/v3/lease/grant'
        ? response.writeHead(503).end()
        : emptyEtcd(request, response, body),
    );
    await using second = await mock((request, response, body) => {
      if (request.url === '/v3/watch') watched += 1;
      return emptyEtcd(request, response, body);
    });
    await using registry = await connectEtcd({ ...options, url: [first.url, second.url] });
    await registry.register({ service: 'web', port: 80 });
    await waitFor(() => watched === 2);
    expect(registry.resolve('web')).toHaveLength(1);
  });
});

/** An empty Consul, which answers 429 for some paths. */
function limitedConsul(limited: RegExp) {
  return mock(({ url = '' }, response) => {
    if (url.includes('index=')) return;
    response.writeHead(limited.test(url) ? 429 : 200, { 'X-Consul-Index': 1 });
    response.end(line(url.endsWith('leader') ? '10.0.0.1:8300' : {}));
  });
}

describe.concurrent('a registry on Consul', () => {
  it('starts on the second agent if the first limits all reads', async () => {
    await using first = await limitedConsul(/catalog|health/);
    await using second = await limitedConsul(/^$/);
    const url = [first.url, second.url];
    await using registry = await connectConsul({ ...options, ttlMs: 60_000, url });
    expect(registry.isReady).toBe(true);
  });

  it('starts although it cannot ask why it sees no instance', async () => {
    await using consul = await limitedConsul(/nodes/);
    await using registry = await connectConsul({ ...options, ttlMs: 60_000, url: consul.url });
    expect(registry.isReady).toBe(true);
  });

  it('skips an instance that it cannot read and a service that is too large, and keeps the others', async () => {
    const Service = { ID: 'w', Service: 'web', Address: '', Port: 80, ModifyIndex: 1 };
    const Node = { Node: 'n', Address: '10.0.0.1' };
    const answers: Record<string, unknown> = {
      'status/leader': '10.0.0.1:8300',
      'catalog/services': { web: [], huge: [] },
      'health/service/web': [
        { Node },
        { Node, Service: { ...Service, ID: 'x', Port: 70_000 } },
        { Node, Service },
      ],
    };
    await using consul = await mock(({ url = '' }, response) => {
      if (url.includes('index=')) return;
      const answer = answers[url.slice('/v1/'.length)];
      response.writeHead(200, { 'X-Consul-Index': 1 });
      response.end(answer === undefined ? Buffer.alloc(64 * 1024 * 1024 + 1) : line(answer));
    });
    const { warnings, logger } = keptWarnings();
    await using registry = await connectConsul({ ...options, url: consul.url, logger });
    expect(registry.resolve('web')).toMatchObject([{ id: 'w', port: 80 }]);
    expect(warnings).toContainEqual(
      expect.objectContaining({ key: 'huge', reason: expect.stringContaining('64 MiB') }),
    );
    expect(await registry.stats()).toMatchObject({ recordsUnreadable: 3 });
  });

  it.each<[string, Handler]>([
    ['says so', (_, response) => response.writeHead(500).end('No known Consul servers')],
    ['asks it to wait', (_, response) => response.writeHead(503, { 'Retry-After': 120 }).end()],
    ['does not answer', () => undefined],
  ])('renews its services while an agent without a leader %s', async (_how, withoutLeader) => {
    let hasLeader = true;
    let renewals = 0;
    await using consul = await mock((request, response, body) => {
      const { url = '' } = request;
      if (url.startsWith('/v1/agent/check/pass/') && !hasLeader) renewals += 1;
      if (url === '/v1/status/leader' && !hasLeader) return withoutLeader(request, response, body);
      if (url.includes('index=')) return undefined;
      return response.writeHead(200, { 'X-Consul-Index': 1 }).end('{}');
    });
    await using registry = await connectConsul({ ...options, url: consul.url });
    await registry.register({ service: 'web', port: 80 });
    hasLeader = false;
    await waitFor(() => renewals >= 4);
  });

  it('sends no request while the server has asked it to wait', async () => {
    let requests = 0;
    await using consul = await mock((_request, response) => {
      requests += 1;
      response.writeHead(429, { 'Retry-After': 120 }).end();
    });
    const connecting = connectConsul({ ...options, url: consul.url, connectTimeoutMs: 1_500 });
    await expect(connecting).rejects.toThrow('answered 429');
    expect(requests).toBe(1);
  });

  it.each([
    [200, '""', /: the cluster has no leader\.$/],
    [200, '<html>Sign in</html>', /not JSON: <html>Sign in<\/html>\.$/],
    [429, 'too many concurrent connections', /429: too many concurrent connections\.$/],
  ])('names the cause when the answer is %i %s', async (status, body, message) => {
    await using consul = await mock((_request, response) => response.writeHead(status).end(body));
    const connecting = connectConsul({ ...options, url: consul.url, connectTimeoutMs: 1_500 });
    await expect(connecting).rejects.toThrow(message);
  });
});
