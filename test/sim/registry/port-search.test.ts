/** A program searches for a free port, and calls `serve` for each attempt. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

import { describe, expect, it } from 'vitest';

import { readinessOf } from '../../../src/index.ts';
import type { Registry, Served } from '../../../src/registry/index.ts';
import { play } from '../../support/simulation/one-server.ts';

describe('a search for a free port', () => {
  const idsIn = (registry: Registry) => [...registry.registrations.keys()].sort();

  it.each([true, false])('lists only the attempt that succeeds; with close: %s', (closes) =>
    play(async (registry) => {
      for (const port of [80, 81]) createServer().listen(port);
      const server = createServer();
      await registry.serve('web', server, { id: 'web-1' });
      for (const port of [80, 81, 82]) {
        for (const id of [`web-${port}`, `${port}-v2`]) await registry.serve('web', server, { id });
        await once(server.listen(port), port < 82 ? 'error' : 'listening');
        if (port < 82 && closes) await once(server.close(), 'close');
      }
      await sleep(1_000);
      expect(idsIn(registry)).toEqual(['82-v2', 'web-1', 'web-82']);
      expect(readinessOf(registry).status).toBe('ready');
    }),
  );

  it('may await serve after each listen', () =>
    play(async (registry) => {
      for (const port of [80, 81]) createServer().listen(port);
      const server = createServer().on('error', () => undefined);
      for (const port of [80, 81, 82]) {
        server.listen(port);
        for (const id of [`a-${port}`, `b-${port}`]) await registry.serve('web', server, { id });
      }
      await sleep(1_000);
      expect(idsIn(registry)).toEqual(['a-82', 'b-82']);
      expect(readinessOf(registry).status).toBe('ready');
    }));

  it.each([1, 2])(
    'keeps `web-80` beside `web-443` if it gets port 80 after %i failures',
    (failures) =>
      play(async (registry) => {
        const predecessor = createServer().listen(80);
        const server = createServer();
        await registry.serve('web', server, { id: 'web-80' });
        await once(server.listen(80), 'error');
        await registry.serve('web', server, { id: 'web-443', port: 443 });
        if (failures > 1) await once(server.listen(80), 'error');
        predecessor.close();
        await once(server.listen(80), 'listening');
        await sleep(1_000);
        expect(idsIn(registry)).toEqual(['web-443', 'web-80']);
      }),
  );

  it('keeps all services if it calls serve only before the first attempt', () =>
    play(async (registry) => {
      createServer().listen(80);
      const server = createServer();
      for (const id of ['web-80', 'web-443']) await registry.serve('web', server, { id });
      await once(server.listen(80), 'error');
      await once(server.listen(81), 'listening');
      await sleep(1_000);
      expect(idsIn(registry)).toEqual(['web-443', 'web-80']);
    }));

  it('replaces a failed attempt that is registered already', () =>
    play(async (registry) => {
      createServer().listen(80);
      const server = createServer();
      const failed = await registry.serve('web', server, { id: 'web-80' });
      await once(server.listen(80), 'error');
      await once(server.listen(81), 'listening');
      await registry.serve('web', server, { id: 'web-81' });
      await sleep(1_000);
      expect(idsIn(registry)).toEqual(['web-81']);
      expect(failed.signal.aborted).toBe(false);
    }));

  it('deregisters a failed attempt whose successor is registered before it gets its port', () =>
    play(async (registry) => {
      createServer().listen(80);
      const server = createServer();
      const close = server.close.bind(server);
      await registry.serve('web', server, { id: 'web-80' });
      await once(server.listen(80), 'error');
      await once(server.listen(81), 'listening');
      await registry.serve('web', server, { id: 'web-82', port: 82 });
      await once(close().listen(82), 'listening');
      await sleep(1_000);
      expect(idsIn(registry)).toEqual(['web-82']);
    }));

  /** Calls `serve` for each attempt, from port 1,000 upwards. Returns the results once the server listens. */
  async function search(
    registry: Registry,
    busyPorts: number,
    idOf = (port: number) => `web-${port}`,
  ) {
    const [server, attempts] = [createServer(), [] as Served[]];
    for (let port = 1_000; port <= 1_000 + busyPorts; port += 1) {
      const isBusy = port < 1_000 + busyPorts;
      if (isBusy) createServer().listen(port);
      attempts.push(await registry.serve('web', server, { id: idOf(port) }));
      await once(server.listen(port), isBusy ? 'error' : 'listening');
    }
    return { server, attempts, first: attempts[0]!, last: attempts.at(-1)! };
  }

  it.each([2, 3_000])(
    'aborts the first signal only when the server stops, after %i failures',
    { tags: 'long' },
    (busyPorts) =>
      play(async (registry) => {
        const { server, first, last } = await search(registry, busyPorts);
        await first.registered;
        expect(first.signal.aborted).toBe(false);
        await last.stop();
        expect([server.listening, first.signal.aborted]).toEqual([false, true]);
      }),
  );

  it('gives a failed attempt the instance of the one that listens, until that stops', () =>
    play(async (registry) => {
      const { first, last } = await search(registry, 2);
      const registration = await first.registered;
      expect(registration.instance).toMatchObject({ id: 'web-1002', port: 1_002 });
      await last.stop();
      expect(registration.instance).toBeUndefined();
    }));

  it('keeps the live service as it is, whatever the program does with a failed attempt', () =>
    play(async (registry) => {
      const { server, first } = await search(registry, 2);
      const registration = await first.registered;
      expect([registration.id, first.registration]).toEqual(['web-1000', registration]);
      await registration.update({ tags: ['failed'] });
      await registration.report('ttl', 'critical');
      await registration.deregister();
      await first.stop();
      await sleep(1_000);
      expect(registry.resolve('web')).toMatchObject([{ id: 'web-1002', tags: [] }]);
      expect(server.listening).toBe(true);
    }));

  it('rejects the promise of a failed attempt if the program gives up', () =>
    play(async (registry) => {
      for (const port of [80, 81]) createServer().listen(port);
      const server = createServer();
      const first = await registry.serve('web', server, { id: 'web-80' });
      await once(server.listen(80), 'error');
      await registry.serve('web', server, { id: 'web-81' });
      await once(server.listen(81), 'error');
      server.close();
      await expect(first.registered).rejects.toMatchObject({ code: 'ERR_STATE' });
    }));

  it('registers only the first of several attempts with one id and no close', () =>
    play(async (registry) => {
      const { attempts } = await search(registry, 2, () => 'web');
      const results = await Promise.allSettled(attempts.map(({ registered }) => registered));
      expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'rejected']);
      expect(idsIn(registry)).toEqual(['web']);
    }));

  it('ends a failed attempt with the same id if the program has closed the server', () =>
    play(async (registry) => {
      createServer().listen(80);
      const server = createServer();
      const failed = await registry.serve('web', server);
      await once(server.listen(80), 'error');
      await registry.serve('web', server.close().listen(81));
      expect([failed.signal.aborted, idsIn(registry)]).toEqual([true, ['web']]);
      await expect(failed.registered).rejects.toMatchObject({ code: 'ERR_STATE' });
    }));

  it('keeps a service that has moved to another port beside a later one with a mapped port', () =>
    play(async (registry) => {
      createServer().listen(80);
      const server = createServer();
      await registry.serve('web', server, { id: 'shop-80' });
      await once(server.listen(80), 'error');
      await once(server.listen(81), 'listening');
      await registry.serve('public', server, { id: 'shop-443', port: 443 });
      await sleep(1_000);
      expect(idsIn(registry)).toEqual(['shop-443', 'shop-80']);
    }));

  it('keeps the services of one name that are added between and after the attempts', () =>
    play(async (registry) => {
      const predecessor = createServer().listen(80);
      const server = createServer();
      await registry.serve('web', server, { id: 'web-80' });
      await once(server.listen(80), 'error');
      await once(server.close(), 'close');
      for (const id of ['admin-80', 'web-801-2']) await registry.serve('web', server, { id });
      predecessor.close();
      await once(server.listen(80), 'listening');
      await registry.serve('web', server, { id: 'web-443', port: 443 });
      await sleep(1_000);
      expect(idsIn(registry)).toEqual(['admin-80', 'web-443', 'web-80', 'web-801-2']);
    }));
});
