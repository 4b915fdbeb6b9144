/** The Fastify plugin within other plugins, below prefixes, and on servers of HTTP/2. */
// @module-tag io

import { get as getByHttp } from 'node:http';

import Fastify from 'fastify';
import type { FastifyInstance } from 'fastify';
import { afterEach, describe, expect, it } from 'vitest';

import { runHttpProbe } from '../../../../src/checks/http-probe.ts';
import folkmoot from '../../../../src/plugins/fastify/index.ts';
import type { FolkmootFastifyOptions, Health } from '../../../../src/plugins/fastify/index.ts';
import { resolveChecks } from '../../../../src/registry/options/check-options.ts';
import { FakeRegistry } from '../../../support/fakes/fake-registry.ts';
import { waitFor } from '../../../support/results/wait-for.ts';

const open: Pick<FastifyInstance, 'close'>[] = [];

afterEach(async () => {
  await Promise.all(open.splice(0).map((server) => server.close()));
});

/** Listens, and runs the check that was registered for it. */
async function checked(
  server: Pick<FastifyInstance, 'close' | 'listen' | 'folkmoot'>,
  registry: FakeRegistry,
): Promise<string> {
  open.push(server);
  await server.listen({ host: '127.0.0.1', port: 0 });
  await server.folkmoot.get('log')?.registered;
  const { checks = [], address = '', port = 0 } = registry.inputs[0] ?? {};
  const { specs } = resolveChecks(checks, { address, port }, { checksMax: 9 });
  const probe = specs[0]?.probe;
  if (probe?.kind !== 'http') throw new Error('there is no check by HTTP');
  const { status, output } = await runHttpProbe(probe, new AbortController().signal);
  return `${status} ${output.replace(/^.*?127\.0\.0\.1:\d+/, '')}`;
}

function optionsOf(
  registry: FakeRegistry,
  options: Partial<FolkmootFastifyOptions> = {},
): FolkmootFastifyOptions {
  return { registry: registry.asRegistry(), service: 'log', ...options };
}

it('Fastify 4 refuses the plugin, and names the version that it needs', async () => {
  const server = Object.defineProperty(Fastify(), 'version', { value: '4.29.1' });
  await expect(server.register(folkmoot, optionsOf(new FakeRegistry())).ready()).rejects.toThrow(
    "folkmoot - expected '5.x' fastify version",
  );
});

describe('the check of a server', () => {
  it.each([
    ['/api/', '', '/api/health'],
    ['api', '', '/api/health'],
    ['/', '', '/health'],
    ['', '/v1/', '/v1/health'],
    ['', 'v1', '/v1/health'],
    ['/api/', '/v1/', '/api/v1/health'],
    ['/api', 'v1', '/api/v1/health'],
  ])('below the prefix %j, with the own prefix %j, asks %s', async (outer, prefix, path) => {
    const registry = new FakeRegistry();
    const server = Fastify();
    server.register(
      async (inner) => void inner.register(folkmoot, optionsOf(registry, { prefix })),
      { prefix: outer },
    );
    expect(await checked(server, registry)).toMatch(`passing ${path}: 200`);
  });

  it('is refused if the program has that route below a prefix that ends in a slash', async () => {
    const server = Fastify();
    server.register(
      async (inner) => {
        inner.get('/health', () => 'mine');
        inner.register(folkmoot, optionsOf(new FakeRegistry()));
      },
      { prefix: '/api/' },
    );
    await expect(server.ready()).rejects.toMatchObject({ details: { option: 'healthPath' } });
  });

  it('asks the route that the plugin serves below the prefixes around it', async () => {
    const registry = new FakeRegistry();
    const server = Fastify();
    server.register(
      async (api) => {
        api.register(async (inner) => inner.register(folkmoot, optionsOf(registry)), {
          prefix: '/log',
        });
      },
      { prefix: '/v1' },
    );
    expect(await checked(server, registry)).toBe('passing /v1/log/health: 200 OK: {"status":"ok"}');
  });

  it('asks below the prefix that the plugin itself was given', async () => {
    const registry = new FakeRegistry();
    const server = Fastify();
    server.register(folkmoot, optionsOf(registry, { prefix: '/internal', healthPath: '/up' }));
    expect(await checked(server, registry)).toBe('passing /internal/up: 200 OK: {"status":"ok"}');
  });

  it('speaks HTTP/2 if that is all that the server speaks', async () => {
    const registry = new FakeRegistry();
    const server = Fastify({ http2: true });
    await server.register(folkmoot, optionsOf(registry));
    expect(await checked(server, registry)).toBe('passing /health: 200: {"status":"ok"}');
  });

  it('warns if the health function does, and the instance stays usable for others', async () => {
    const registry = new FakeRegistry();
    const server = Fastify();
    const health = (): Health => ({ status: 'warning', output: 'slow: redis://me:secret@cache' });
    server.register(folkmoot, optionsOf(registry, { health }));
    const told = '{"status":"slow: redis://cache"}';
    expect(await checked(server, registry)).toBe(`warning /health: 429 Too Many Requests: ${told}`);
    const { statusCode, body } = await server.inject('/health');
    expect([statusCode, body]).toEqual([200, '{"status":"warning"}']);
  });
});

describe('a server whose plugin is within another', () => {
  it('closes kept connections of all its routes while it drains', async () => {
    const registry = new FakeRegistry();
    let endDrain = (): void => undefined;
    registry.holdDrain = new Promise((resolve) => {
      endDrain = resolve;
    });
    const server = Fastify();
    server.get('/outside', async () => 'served');
    server.register(async (inner) => inner.register(folkmoot, optionsOf(registry)));
    await checked(server, registry);
    const { port } = registry.inputs[0] ?? {};
    const connectionOf = (path: string): Promise<string | undefined> =>
      new Promise((resolve, reject) => {
        const request = getByHttp({ port, host: '127.0.0.1', path }, (response) => {
          resolve(response.resume().headers.connection);
        });
        request.on('error', reject);
      });
    expect(await connectionOf('/outside')).toBe('keep-alive');
    const closing = server.close();
    await waitFor(() => registry.log.includes('drain log default'), { describe: 'it drains' });
    expect(await connectionOf('/outside')).toBe('close');
    expect(await connectionOf('/nowhere')).toBe('close');
    endDrain();
    await closing;
  });
});
