/** `pg` and `ioredis` find real servers by name, and find them again after they have moved. */
// @module-tag long

import type { Socket } from 'node:net';
import * as tls from 'node:tls';

import { createSocket } from 'folkmoot/net';
import type { ServiceReader } from 'folkmoot/net';
import { createRegistry } from 'folkmoot/registry';
import { AbstractConnector, Redis } from 'ioredis';
import pg from 'pg';
import { describe, expect, it } from 'vitest';

import { embed } from '../support/nodes/embedded.ts';
import { certificates } from '../support/tls/certificates.ts';
import {
  postgresFolder,
  redisProgram,
  startPostgres,
  startRedis,
} from '../support/servers/databases.ts';
import { waitFor } from '../support/results/wait-for.ts';

const address = '127.0.0.1';

it.skipIf(postgresFolder === undefined)(
  'a pool of pg follows PostgreSQL to another server',
  async () => {
    await using node = await embed('app');
    const registry = await createRegistry(node);
    await using first = await startPostgres();
    await using second = await startPostgres();
    const old = await registry.register('db', { id: 'first', address, port: first.port });
    const stream = () => createSocket(registry, 'db', { waitMs: 60_000 });
    const pool = new pg.Pool({ user: 'postgres', keepAlive: true, stream });
    pool.on('error', () => undefined);
    const portOfServer = async (): Promise<unknown> =>
      (await pool.query<{ port: number }>('SELECT inet_server_port() AS port')).rows[0]?.port;
    const threeAtOnce = () => Promise.all([portOfServer(), portOfServer(), portOfServer()]);
    expect(await threeAtOnce()).toEqual(Array(3).fill(first.port));
    const large = 'é'.repeat(1e6);
    expect((await pool.query('SELECT $1::text AS large', [large])).rows).toEqual([{ large }]);

    // The registry still lists the first server, so some of the new connections have to fail over.
    await first.crash();
    await waitFor(() => pool.totalCount === 0);
    await registry.register('db', { id: 'second', address, port: second.port });
    expect(await threeAtOnce()).toEqual(Array(3).fill(second.port));
    await old.deregister();
    await pool.end();
  },
);

it('pg reports a service without an instance', async () => {
  await using node = await embed('app');
  const registry = await createRegistry(node);
  const client = new pg.Client({ user: 'postgres', stream: () => createSocket(registry, 'db') });
  await expect(client.connect()).rejects.toMatchObject({ code: 'ERR_NO_INSTANCE' });
});

it.skipIf(redisProgram === undefined)('ioredis follows Redis to another server', async () => {
  await using node = await embed('app');
  const registry = await createRegistry(node);
  await using first = await startRedis();
  await using second = await startRedis();
  const old = await registry.register('cache', { address, port: first.port });
  class ByName extends AbstractConnector {
    constructor(options: unknown) {
      super((options as { disconnectTimeout: number }).disconnectTimeout);
    }

    async connect() {
      return (this.stream = createSocket(registry, 'cache').connect() as unknown as Socket);
    }
  }
  const redis = new Redis({ Connector: ByName, maxRetriesPerRequest: null });
  const errors: unknown[] = [];
  redis.on('error', (error: NodeJS.ErrnoException) => errors.push(error.code));
  expect(await redis.config('GET', 'port')).toContain(`${first.port}`);

  await first.crash();
  await old.deregister();
  await waitFor(() => errors.includes('ERR_NO_INSTANCE'));
  const waiting = redis.config('GET', 'port');
  await registry.register('cache', { address, port: second.port });
  expect(await waiting).toContain(`${second.port}`);
  redis.disconnect();
  await waitFor(() => redis.status === 'end');
});

/** Runs `work` in eight loops until `stop` is called. `reached` waits until a result has come 20 times. */
function underLoad(work: () => Promise<unknown>) {
  const counts = new Map<unknown, number>();
  let isOver = false;
  const loop = async (): Promise<void> => {
    const result = await work().catch(() => 'failed');
    counts.set(result, (counts.get(result) ?? 0) + 1);
    return isOver ? undefined : loop();
  };
  const loops = Array.from({ length: 8 }, loop);
  const stop = (): Promise<unknown> => {
    isOver = true;
    return Promise.all(loops);
  };
  return { reached: (result: unknown) => waitFor(() => (counts.get(result) ?? 0) >= 20), stop };
}

/** The manual's connector for ioredis. */
function connectorOf(registry: ServiceReader) {
  return class ByName extends AbstractConnector {
    readonly #tls: tls.ConnectionOptions | undefined;

    constructor(given: unknown) {
      const options = given as { disconnectTimeout: number; tls?: tls.ConnectionOptions };
      super(options.disconnectTimeout);
      this.#tls = options.tls;
    }

    async connect() {
      const socket = createSocket(registry, 'cache').connect();
      const stream: Socket = this.#tls ? tls.connect({ ...this.#tls, socket }) : socket;
      // The socket can fail before ioredis listens to it, for example while the network is down.
      stream.once('error', (error) => {
        this.firstError = error;
        stream.destroy();
      });
      return (this.stream = stream);
    }
  };
}

describe.each(['plain', 'TLS'])('the recipes of the manual (%s)', (how) => {
  const isTls = how === 'TLS';
  const large = 'x'.repeat(1e6);
  const secure = isTls ? { tls: { ca: certificates.ca, servername: 'localhost' } } : {};

  it('let ioredis report a socket that fails before ioredis listens to it', async () => {
    const failure = new Error('at once');
    const broken = {
      resolve: () => {
        throw failure;
      },
    } as unknown as ServiceReader;
    const options = { Connector: connectorOf(broken), retryStrategy: null, ...secure };
    // ioredis reconnects from a timer. There, the socket's ticks run before the connector's promise is handled.
    const reported = new Promise((resolve) => {
      setImmediate(() => new Redis(options).on('error', resolve));
    });
    expect(await reported).toBe(failure);
  });

  it.skipIf(postgresFolder === undefined)(
    'keep pg working when PostgreSQL is killed under load',
    async () => {
      await using node = await embed('app');
      const registry = await createRegistry(node);
      await using first = await startPostgres();
      await using second = await startPostgres();
      await registry.register('db', { id: 'first', address, port: first.port });
      const stream = () => createSocket(registry, 'db', { waitMs: 5_000 });
      const settings = { host: 'localhost', user: 'postgres', stream };
      const pool = new pg.Pool({ ...settings, ssl: isTls && { ca: certificates.ca } });
      pool.on('error', () => undefined);
      const query = `SELECT concat(inet_server_port(), ' ', ssl) AS place, length($1::text)
      FROM pg_stat_ssl WHERE pid = pg_backend_pid()`;
      const load = underLoad(async () => (await pool.query(query, [large])).rows[0].place);
      await load.reached(`${first.port} ${isTls ? 't' : 'f'}`);
      await first.crash();
      await registry.register('db', { id: 'second', address, port: second.port });
      await load.reached(`${second.port} ${isTls ? 't' : 'f'}`);
      await load.stop();
      await pool.end();

      const refusalOf = (given: pg.ClientConfig) =>
        new pg.Client({ ...given, ssl: true }).connect().catch(String);
      const refusal = await refusalOf({ host: address, port: second.port });
      expect(refusal).toContain('certificate');
      expect(await refusalOf(settings)).toBe(refusal);
    },
  );

  it.skipIf(redisProgram === undefined)(
    'keep ioredis working when Redis is killed under load',
    async () => {
      await using node = await embed('app');
      const registry = await createRegistry(node);
      const redis = new Redis({ Connector: connectorOf(registry), ...secure }).on(
        'error',
        () => undefined,
      );
      const load = underLoad(async () => {
        await redis.set('large', large);
        return /tcp_port:(\d+)/.exec(await redis.info('server'))?.[1];
      });
      // The dead servers stay registered, so the later connections have to fail over.
      for (let count = 0; count < 3; count += 1) {
        await using server = await startRedis(isTls);
        await registry.register('cache', { id: `cache-${count}`, address, port: server.port });
        await load.reached(`${server.port}`);
      }
      await using last = await startRedis(isTls);
      await registry.register('cache', { address, port: last.port });
      await load.reached(`${last.port}`);
      await load.stop();
      expect(await redis.quit()).toBe('OK');
    },
  );
});
