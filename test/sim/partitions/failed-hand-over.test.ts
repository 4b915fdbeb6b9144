/** A hand-over that fails before the last stop is the result of that stop. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { Server } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

import { describe, expect, it } from 'vitest';

import type { Served } from '../../../src/registry/index.ts';
import { lifetimeOf } from '../../../src/registry/serving/lifetime.ts';
import { play } from '../../support/simulation/one-server.ts';

const cause = new Error('the peer refuses');
const handOver = () => Promise.reject(cause);
const failure = { code: 'ERR_STATE', details: { service: 'log' }, cause };

const close = (server: Server) => new Promise((resolve) => server.close(resolve));

describe('a hand-over that has failed', () => {
  it.each<[string, boolean, (server: Server, served: Served) => Promise<unknown>]>([
    ['served.stop()', true, (_, served) => served.stop()],
    ['server.close()', true, close],
    ['the close of a server that never listened', false, close],
  ])('at %s is reported by the stop of the registry', (_, listens, end) =>
    play(async (registry) => {
      const server = listens ? createServer().listen(80) : createServer();
      await end(server, await registry.serve('log', server, { handOver }));
      await sleep(1_000);
      expect(await registry.stop()).toMatchObject(failure);
    }),
  );

  it('is the result of `served.stop()`, unlike that of another service', () =>
    play(async (registry) => {
      const log = await registry.serve('log', createServer().listen(80), { handOver });
      const web = await registry.serve('web', createServer().listen(81), { handOver: () => {} });
      expect(await log.stop()).toMatchObject(failure);
      expect(await web.stop()).toBeUndefined();
    }));

  it.each([
    ['hands over', { handOver: () => {} }, undefined],
    ['has no handOver', {}, 'ERR_STATE'],
  ])('is forgotten only if it is made good: the next service with its id %s', (_, options, code) =>
    play(async (registry) => {
      await (await registry.serve('log', createServer().listen(80), { handOver })).stop();
      await registry.serve('log', createServer().listen(81), options);
      expect(Object(await registry.stop()).code).toBe(code);
    }),
  );

  it.each([
    ['hands over', { handOver: () => {} }, undefined],
    ['has no handOver', {}, 'ERR_STATE'],
  ])('at a port in use passes to the service on the next port, which %s', (_, options, code) =>
    play(async (registry) => {
      await once(createServer().listen(80), 'listening');
      const server = createServer();
      await registry.serve('log', server, { id: 'log-80', handOver });
      await once(server.listen(80), 'error');
      await close(server);
      const served = await registry.serve('log', server, { id: 'log-81', ...options });
      server.listen(81);
      await served.registered;
      expect(Object(await registry.stop()).code).toBe(code);
    }),
  );

  it('is reported even if the stop cannot wait for another server', () =>
    play(async (registry) => {
      await (await registry.serve('log', createServer().listen(80), { handOver })).stop();
      const { promise: never } = Promise.withResolvers<void>();
      lifetimeOf(registry).addServer({ status: 'ready', stopBy: () => never });
      expect(await registry.stop({ timeoutMs: 1_000 })).toMatchObject(failure);
    }));

  it('at the timeout of `served.stop()` is reported as a timeout', () =>
    play(async (registry) => {
      const server = createServer().listen(80);
      const served = await registry.serve('log', server, { handOver: () => once(server, 'never') });
      await served.stop({ timeoutMs: 2_000 });
      expect(await registry.stop()).toMatchObject({ code: 'ERR_TIMEOUT' });
    }));
});
