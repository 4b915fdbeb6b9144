/** The Fastify plugin, with servers that really listen. */
// @module-tag io

import cluster from 'node:cluster';
import { get as getByHttp } from 'node:http';
import { get as getByHttps } from 'node:https';
import { join } from 'node:path';

import Fastify from 'fastify';
import type { FastifyInstance, FastifyServerOptions } from 'fastify';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';

import type { FolkmootError } from '../../../../src/model/error.ts';
import folkmoot from '../../../../src/plugins/fastify/index.ts';
import type { FolkmootFastifyOptions } from '../../../../src/plugins/fastify/index.ts';
import { FakeRegistry } from '../../../support/fakes/fake-registry.ts';
import { folderUntil } from '../../../support/machine/temporary-folder.ts';
import { waitFor } from '../../../support/results/wait-for.ts';
import { testCertificate, testKey } from '../../../support/clients/certificate.ts';

const open: FastifyInstance[] = [];

afterEach(async () => {
  await Promise.all(open.splice(0).map((server) => server.close()));
});

function serverOf(
  registry: FakeRegistry,
  options: Partial<FolkmootFastifyOptions> = {},
  serverOptions: FastifyServerOptions = {},
): FastifyInstance {
  const server = Fastify(serverOptions);
  open.push(server);
  server.register(folkmoot, { registry: registry.asRegistry(), service: 'log', ...options });
  server.get('/', async () => 'served');
  return server;
}

async function listening(server: FastifyInstance, host = '127.0.0.1'): Promise<number> {
  await server.listen({ host, port: 0 });
  await server.folkmoot.get('log')?.registered;
  return portOf(server);
}

function portOf(server: FastifyInstance): number {
  const [first] = server.addresses();
  return typeof first === 'object' ? first.port : 0;
}

async function statusOf(port: number, path: string, headers = {}): Promise<string> {
  const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers });
  return `${response.status} ${await response.text()}`;
}

describe('a Fastify server with the plugin', () => {
  it('is registered when it listens, where it listens, with checks of its health and its event loop', async () => {
    const registry = new FakeRegistry();
    const server = serverOf(registry, { id: 'log-1', tags: ['v1'], meta: { a: 'b' }, weight: 3 });
    await server.ready();
    expect(registry.log).toEqual([]);
    await server.listen({ host: '127.0.0.1', port: 0 });
    const registration = await server.folkmoot.get('log-1')?.registered;
    const port = portOf(server);
    expect(registration).toBe(server.folkmoot.get('log-1')?.registration);
    expect(registry.inputs).toEqual([
      {
        service: 'log',
        id: 'log-1',
        address: '127.0.0.1',
        port,
        tags: ['v1'],
        meta: { a: 'b' },
        weight: 3,
        checks: [
          {
            name: 'health',
            http: `http://127.0.0.1:${port}/health`,
            headers: { 'x-folkmoot-check': '1' },
          },
          { name: 'event-loop', eventLoop: true },
        ],
      },
    ]);
  });

  it('uses the node’s address when it listens on a wildcard, and accepts an explicit address', async () => {
    const registry = new FakeRegistry();
    const port = await listening(serverOf(registry), '0.0.0.0');
    expect(registry.inputs[0]).not.toHaveProperty('address');
    expect(registry.inputs[0]).toMatchObject({
      port,
      checks: [{ http: `http://127.0.0.1:${port}/health` }, {}],
    });
    await listening(serverOf(registry, { address: 'log.example', port: 80 }), '0.0.0.0');
    expect(registry.inputs[1]).toMatchObject({ address: 'log.example', port: 80 });
  });

  it('has the given checks, and no built-in check if that is turned off', async () => {
    const registry = new FakeRegistry();
    await listening(
      serverOf(registry, {
        healthPath: '/up',
        check: { intervalMs: 500, rise: 1 },
        eventLoopCheck: { name: 'lag' },
        checks: [{ ttlMs: 1_000 }],
      }),
    );
    expect(registry.inputs[0]?.checks).toMatchObject([
      { name: 'health', intervalMs: 500, rise: 1, http: expect.stringMatching(/\/up$/) as string },
      { name: 'lag', eventLoop: true },
      { ttlMs: 1_000 },
    ]);
    const bare = serverOf(registry, { healthPath: false, eventLoopCheck: false });
    const port = await listening(bare);
    expect(registry.inputs[1]?.checks).toEqual([]);
    expect(await statusOf(port, '/health')).toContain('404');
  });

  it.each([
    { when: 'it has no health route', options: { healthPath: false as const } },
    {
      when: 'it asks clients for certificates',
      serverOptions: { https: { key: testKey, cert: testCertificate, requestCert: true } },
    },
    { when: 'it shares its port with other workers', isWorker: true },
  ])('calls `health` directly if $when', async ({ options, serverOptions, isWorker = false }) => {
    Object.assign(cluster, { isWorker });
    onTestFinished(() => void Object.assign(cluster, { isWorker: false }));
    const registry = new FakeRegistry();
    const health = (): boolean => false;
    await listening(
      serverOf(registry, { ...options, health }, serverOptions as FastifyServerOptions),
    );
    const [check] = registry.inputs[0]?.checks ?? [];
    expect(check).toEqual({ name: 'health', run: expect.any(Function) as unknown });
    expect(await (check as { run(): unknown }).run()).toBe(false);
  });

  it('is checked over HTTPS if it serves HTTPS', async () => {
    const registry = new FakeRegistry();
    const https = { key: testKey, cert: testCertificate };
    const server = Fastify({ https });
    await server.register(folkmoot, { registry: registry.asRegistry(), service: 'log' });
    await server.listen({ host: '127.0.0.1', port: 0 });
    await server.folkmoot.get('log')?.registered;
    const [check] = registry.inputs[0]?.checks ?? [];
    expect(check).toMatchObject({
      http: expect.stringMatching(/^https:\/\/127\.0\.0\.1:\d+\/health$/) as string,
      tls: { skipVerify: true },
    });
    const at = check !== undefined && 'http' in check ? check.http : '';
    const code = await new Promise((resolve, reject) => {
      const options = { ca: testCertificate, servername: 'log.service.folkmoot' };
      getByHttps(at, options, (response) => {
        resolve(response.resume().statusCode);
      }).on('error', reject);
    });
    expect(code).toBe(200);
    await server.close();
  });

  it('is not registered when it only answers injected requests', async () => {
    const registry = new FakeRegistry();
    const server = serverOf(registry);
    expect((await server.inject('/health')).statusCode).toBe(200);
    const registered = server.folkmoot.get('log')?.registered;
    await server.close();
    expect(registry.log).toEqual([]);
    await expect(registered).rejects.toMatchObject({ code: 'ERR_STATE' });
  });

  it.each([
    [{ service: '' }, /service/],
    [{ tags: 'v2' }, /tags/],
    [{ helthPath: '/up' }, /helthPath/],
    [
      { healthPath: '/taken' },
      /The server has a route \/taken already\. Give the plugin another healthPath/,
    ],
  ])('does not start with %j', async (options, message) => {
    const server = Fastify();
    server.get('/taken', async () => 'served');
    const registry = new FakeRegistry().asRegistry();
    server.register(folkmoot, { registry, service: 'log', ...options } as FolkmootFastifyOptions);
    await expect(server.listen({ host: '127.0.0.1', port: 0 })).rejects.toMatchObject({
      code: 'ERR_OPTION',
      message: expect.stringMatching(message) as string,
    });
  });

  it('keeps serving, logs an error and fails its health route, if it cannot be registered', async () => {
    const registry = new FakeRegistry();
    const lines: string[] = [];
    const stream = { write: (line: string) => lines.push(line) };
    const server = serverOf(registry, {}, { logger: { level: 'error', stream } });
    const path = join(folderUntil(onTestFinished), 'server.sock');
    await server.listen({ path });
    await expect(server.folkmoot.get('log')?.registered).rejects.toMatchObject({
      code: 'ERR_OPTION',
    } satisfies Partial<FolkmootError>);
    expect(lines.join('')).toContain('ERR_OPTION');
    const { statusCode, body } = await server.inject('/health');
    expect([statusCode, body]).toEqual([503, '{"status":"not registered"}']);
  });
});

describe('the health route', () => {
  it('answers with the result of the health function', async () => {
    const registry = new FakeRegistry();
    let answer: (() => boolean | string) | undefined;
    const port = await listening(serverOf(registry, { health: () => answer?.() ?? true }));
    expect(await statusOf(port, '/health')).toBe('200 {"status":"ok"}');
    answer = () => false;
    expect(await statusOf(port, '/health')).toBe('503 {"status":"not well"}');
    answer = () => 'the disk is full';
    expect(await statusOf(port, '/health')).toBe('503 {"status":"not well"}');
    answer = () => {
      throw new Error('no database');
    };
    expect(await statusOf(port, '/health')).toBe('503 {"status":"not well"}');
  });

  it('is 503 in maintenance, but not to its own check, which would be critical for long afterwards', async () => {
    const registry = new FakeRegistry();
    const server = serverOf(registry);
    const port = await listening(server);
    const registration = await server.folkmoot.get('log')?.registered;
    await registration?.maintenance(true);
    expect(await statusOf(port, '/health')).toBe('503 {"status":"maintenance"}');
    expect(await statusOf(port, '/health', { 'x-folkmoot-check': '1' })).toBe(
      '200 {"status":"ok"}',
    );
    await registration?.maintenance(false);
    expect(await statusOf(port, '/health')).toBe('200 {"status":"ok"}');
  });
});

describe('a server that is closed', () => {
  it('keeps serving while it drains, then closes, then deregisters', async () => {
    const registry = new FakeRegistry();
    let endGrace = (): void => undefined;
    registry.holdDrain = new Promise((resolve) => {
      endGrace = resolve;
    });
    let answerSlow: ((text: string) => void) | undefined;
    const server = serverOf(registry, { drainGraceMs: 5 });
    server.get(
      '/slow',
      () =>
        new Promise<string>((resolve) => {
          answerSlow = resolve;
        }),
    );
    server.addHook('preClose', async () => {
      registry.log.push('preClose');
    });
    const port = await listening(server);
    const slow = statusOf(port, '/slow');
    await waitFor(() => answerSlow, {
      describe: 'the slow request is under way',
    });
    const closing = server.close();
    await waitFor(() => registry.log.includes('drain log 5'), { describe: 'it drains' });
    expect(await statusOf(port, '/')).toBe('200 served');
    expect(await statusOf(port, '/health')).toBe('503 {"status":"draining"}');
    expect(registry.log).toEqual(['register log', 'drain log 5']);
    endGrace();
    await waitFor(() => registry.log.includes('preClose'), { describe: 'it closes' });
    answerSlow?.('slowly');
    expect(await slow).toBe('200 slowly');
    await closing;
    expect(registry.log).toEqual(['register log', 'drain log 5', 'preClose', 'deregister log']);
    await expect(statusOf(port, '/')).rejects.toThrow('fetch failed');
  });

  it('can skip the wait after the deregistration has spread', async () => {
    const registry = new FakeRegistry();
    const server = serverOf(registry, { drainGraceMs: 0 });
    await listening(server);
    await server.close();
    expect(registry.log).toEqual(['register log', 'drain log 0', 'deregister log']);
  });

  it('drains once, however often and from wherever it is closed', async () => {
    const registry = new FakeRegistry();
    const server = Fastify();
    // Registered within another plugin: `close` is called on the server as a whole.
    server.register(async (inner) => {
      await inner.register(folkmoot, { registry: registry.asRegistry(), service: 'log' });
      inner.get('/', async () => 'inner');
    });
    await server.listen({ host: '127.0.0.1', port: 0 });
    await waitFor(() => registry.log.length === 1, { describe: 'it is registered' });
    const told = new Promise<void>((resolve) => {
      server.close(() => {
        resolve();
      });
    });
    await Promise.all([server.close(), server[Symbol.asyncDispose](), told]);
    expect(registry.log).toEqual(['register log', 'drain log default', 'deregister log']);
  });

  it('registers several services, each with its own id and health route', async () => {
    const registry = new FakeRegistry();
    const server = serverOf(registry);
    server.register(folkmoot, {
      registry: registry.asRegistry(),
      service: 'feed',
      healthPath: '/feed/health',
    });
    await server.listen({ host: '127.0.0.1', port: 0 });
    await Promise.all([...server.folkmoot.values()].map(({ registered }) => registered));
    expect([...server.folkmoot.keys()]).toEqual(['log', 'feed']);
    await server.close();
    expect(registry.instances).toEqual([]);
  });

  it('closes even if the registry is gone already', async () => {
    const registry = new FakeRegistry();
    registry.holdDrain = Promise.reject(new Error('the registry is gone'));
    registry.holdDrain.catch(() => undefined);
    const lines: string[] = [];
    const stream = { write: (line: string) => lines.push(line) };
    const server = serverOf(registry, {}, { logger: { level: 'warn', stream } });
    const port = await listening(server);
    await server.close();
    expect(lines.join('')).toContain('the registry is gone');
    await new Promise((resolve) => {
      getByHttp({ port, host: '127.0.0.1' }).on('error', resolve);
    });
  });
});
