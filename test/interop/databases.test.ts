/** `pg` and `ioredis` find real servers by name, and find them again after they have moved. */
// @module-tag long

import type { Socket } from 'node:net';

import { connect } from 'folkmoot/net';
import { createRegistry } from 'folkmoot/registry';
import { AbstractConnector, Redis } from 'ioredis';
import pg from 'pg';
import { expect, it } from 'vitest';

import { embed } from '../integration/node/embedded.ts';
import { postgresFolder, redisProgram, startPostgres, startRedis } from '../support/databases.ts';
import { waitFor } from '../support/wait-for.ts';

const address = '127.0.0.1';

it.skipIf(postgresFolder === undefined)(
  'a pool of pg follows PostgreSQL to another server',
  async () => {
    await using node = await embed('app');
    const registry = await createRegistry(node);
    await using first = await startPostgres();
    await using second = await startPostgres();
    const old = await registry.register('db', { id: 'first', address, port: first.port });
    const stream = () => connect(registry, 'db', { waitMs: 60_000 });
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
  const client = new pg.Client({ user: 'postgres', stream: () => connect(registry, 'db') });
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
      return (this.stream = connect(registry, 'cache') as unknown as Socket);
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
