/** What Consul's clients register at one node, and the verdicts that its neighbour shows. */
// @module-tag long

import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { createNode, formatAddress } from 'folkmoot';
import type { FolkmootNode } from 'folkmoot';
import { serveConsulHttp } from 'folkmoot/consul-http';
import { createRegistry } from 'folkmoot/registry';
import type { Registry } from 'folkmoot/registry';
import { certificates } from '../../support/tls/certificates.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { listening } from '../../support/network/listening.ts';

interface Check {
  readonly CheckID: string;
  readonly Status: string;
  readonly Output: string;
  readonly ServiceID: string;
}

interface Agent {
  readonly registry: Registry;
  put(path: string, body?: object): Promise<void>;
  get<T = Check[]>(path: string): Promise<T>;
}

const nodes: FolkmootNode[] = [];

async function startAgent(name: string): Promise<Agent> {
  const node = await createNode({ name, bind: '127.0.0.1:0', logger: false });
  const registry = await createRegistry(node);
  if (nodes[0] !== undefined) await node.join([formatAddress(nodes[0].address)]);
  nodes.push(node);
  const { address } = await serveConsulHttp(node, { listen: '127.0.0.1:0' });
  const ask = async (path: string, init?: RequestInit) => {
    const response = await fetch(`http://${formatAddress(address)}/v1/${path}`, init);
    const text = await response.text();
    if (!response.ok) throw new Error(`${response.status} ${text}`);
    return text;
  };
  return {
    registry,
    put: async (path, body) =>
      void (await ask(`agent/${path}`, { method: 'PUT', body: JSON.stringify(body) ?? null })),
    get: async (path) => JSON.parse(await ask(path)),
  };
}

let agent: Agent;
let other: Agent;

beforeAll(async () => {
  agent = await startAgent('n1');
  other = await startAgent('n2');
});

afterAll(() => Promise.all(nodes.map((node) => node.shutdown())));

const register = (Name: string, Check: object) => agent.put('service/register', { Name, Check });

const checkOf = async (id: string) => (await agent.get<Record<string, Check>>('agent/checks'))[id];

/** Waits until the other node shows this status for the only check of a service. */
const becomes = (service: string, status: string) =>
  waitFor(async () => (await other.get(`health/checks/${service}`))[0]?.Status === status, {
    describe: `${service} is ${status}`,
  });

async function serving(listener: RequestListener) {
  const server = await listening(createServer(listener));
  return Object.assign(server, { url: `http://127.0.0.1:${server.port}/` });
}

describe.concurrent('a check of Consul', () => {
  it('changes its verdict at its thresholds', async ({ expect }) => {
    const codes = [200, 500, 500, 200, 200];
    const verdicts: unknown[] = [];
    await using server = await serving((_, response) => {
      const answer = (check: Check | undefined) => {
        verdicts.push(check?.Status);
        response.writeHead(codes[verdicts.length - 1] ?? 200).end();
      };
      void checkOf('service:counted').then(answer);
    });
    const thresholds = { FailuresBeforeCritical: 2, SuccessBeforePassing: 2 };
    await register('counted', { HTTP: server.url, Interval: '1s', ...thresholds });
    await waitFor(() => verdicts.length > codes.length);
    expect(verdicts.slice(1, 6).join(' ')).toBe('passing passing critical critical passing');
  });

  it('waits for its timeout, though that is longer than its interval', async ({ expect }) => {
    await using server = await serving((_, response) => {
      setTimeout(() => response.end('slow'), 1_300);
    });
    await register('slow', { HTTP: server.url, Interval: '1s', Timeout: '15s' });
    await becomes('slow', 'passing');
    expect((await checkOf('service:slow'))?.Output).toContain('200 OK: slow');
  });

  it('passes soon after its server listens, whatever its interval', async ({ expect }) => {
    let runs = 0;
    await using server = await serving((request, response) => {
      runs += 1;
      if (runs > 2) response.end(request.headers['user-agent']);
      else request.socket.destroy();
    });
    await register('late', { HTTP: server.url, Interval: '1h', OutputMaxSize: 4_096 });
    await becomes('late', 'passing');
    expect((await checkOf('service:late'))?.Output).toContain('Consul Health Check');
  });

  it('applies its TLS options, both for HTTP and for TCP', async ({ expect }) => {
    const names = new Set<string>();
    const secure = createTlsServer(certificates.server, (_, response) => response.end());
    secure.on('secureConnection', ({ servername }) => names.add(String(servername)));
    await using server = await listening(secure);
    const HTTP = `https://127.0.0.1:${server.port}/`;
    const tcp = { TCP: `:${server.port}`, TCPUseTLS: true, Interval: '1h' };
    const lenient = { TLSSkipVerify: true, TLSServerName: 'web.test' };
    await register('strict', { HTTP, Interval: '1h', Status: 'passing' });
    await register('strict-tcp', { ...tcp, Status: 'passing' });
    await register('lenient', { HTTP, Interval: '1h', ...lenient });
    await register('lenient-tcp', { ...tcp, ...lenient });
    await Promise.all(['strict', 'strict-tcp'].map((name) => becomes(name, 'critical')));
    await Promise.all(['lenient', 'lenient-tcp'].map((name) => becomes(name, 'passing')));
    expect(names).toContain('web.test');
  });

  it('keeps its verdict and output when its service is registered again', async ({ expect }) => {
    await register('tuned', { TTL: '30s' });
    await agent.put('check/pass/service:tuned?note=fine');
    await register('tuned', { TTL: '720h', DeregisterCriticalServiceAfter: '0s' });
    expect(await checkOf('service:tuned')).toMatchObject({ Status: 'passing', Output: 'fine' });
  });

  it('is removed by replace-existing-checks, and so is maintenance', async ({ expect }) => {
    const ids = async () =>
      (await agent.get('health/checks/replaced')).map(({ CheckID }) => CheckID);
    await register('replaced', { TTL: '1h' });
    await agent.put('service/maintenance/replaced?enable=true');
    await register('replaced', {});
    expect(await ids()).toEqual(['_service_maintenance:replaced', 'service:replaced']);
    await agent.put('service/register?replace-existing-checks', { Name: 'replaced' });
    expect(await ids()).toEqual([]);
  });

  it('keeps a separate id beside a check of the same name', async ({ expect }) => {
    const checks = [{ ttlMs: 600_000 }];
    await Promise.all(['web', 'db'].map((name) => agent.registry.register(name, { checks })));
    await agent.put('check/pass/service:db');
    await becomes('db', 'passing');
    expect(await checkOf('service:web')).toMatchObject({ Status: 'critical', ServiceID: 'web' });
  });

  it('is addressed by its id, and not by its name, as in Consul', async ({ expect }) => {
    await other.registry.register('alone', { checks: [{ ttlMs: 600_000 }] });
    await expect(other.put('check/pass/ttl')).rejects.toThrow('"ttl"');
    await other.put('check/pass/service:alone');
    expect(other.registry.resolve('alone')).toHaveLength(1);
  });

  it('by alias has the status of its service', async ({ expect }) => {
    await register('main', { TTL: '1h', Status: 'passing' });
    await register('sidecar', { AliasService: 'main' });
    await becomes('sidecar', 'passing');
    await agent.put('check/warn/service:main');
    await becomes('sidecar', 'warning');
    await expect(agent.put('check/pass/service:sidecar')).rejects.toThrow('associated TTL');
  });

  it('of a node takes all its services out while it is critical', async ({ expect }) => {
    const third = await startAgent('n3');
    const passing = async () => (await other.get('health/service/shop?passing')).length;
    await third.put('check/register', { Name: 'disk', TTL: '1h', Status: 'passing' });
    await third.put('service/register', { Name: 'shop', Port: 80 });
    await waitFor(async () => (await passing()) === 1);
    await third.put('check/fail/disk?note=full');
    expect(await third.get('agent/checks')).toMatchObject({ disk: { Output: 'full' } });
    await waitFor(async () => (await passing()) === 0);
    await third.put('maintenance?enable=true&reason=first');
    await third.put('maintenance?enable=true&reason=second');
    await third.put('check/deregister/disk');
    expect(await third.get('agent/checks')).toEqual({
      _node_maintenance: expect.objectContaining({ Notes: 'first' }),
    });
    await third.put('check/deregister/_node_maintenance');
    await waitFor(async () => (await passing()) === 1);
  });
});
