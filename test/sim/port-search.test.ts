/** A program searches for a free port, and calls `serve` for each attempt. */

import { once } from 'node:events';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

import { describe, expect, it } from 'vitest';

import { readinessOf } from '../../src/index.ts';
import type { Registry } from '../../src/registry/index.ts';
import { play } from './one-server.ts';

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

  it.each<[string, (port: number) => string[]]>([
    ['equal ids', () => ['web']],
    ['two ids with the port', (port) => [`a-${port}`, `b-${port}`]],
  ])('may await serve after each listen, with %s', (_, idsOf) =>
    play(async (registry) => {
      for (const port of [80, 81]) createServer().listen(port);
      const server = createServer().on('error', () => undefined);
      for (const port of [80, 81, 82]) {
        server.listen(port);
        for (const id of idsOf(port)) await registry.serve('web', server, { id });
      }
      await sleep(1_000);
      expect(idsIn(registry)).toEqual(idsOf(82));
      expect(readinessOf(registry).status).toBe('ready');
    }),
  );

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

  it.each([
    ['web-81', 81],
    ['web-80', 80],
  ])('replaces `web-80` with `%s` if it then listens on port %i', (id, port) =>
    play(async (registry) => {
      const predecessor = createServer().listen(80);
      const server = createServer();
      const failed = await registry.serve('web', server, { id: 'web-80' });
      await once(server.listen(80), 'error');
      predecessor.close();
      if (port !== 80) await once(server.listen(port), 'listening');
      await registry.serve('web', server, { id });
      if (port === 80) server.listen(port);
      await sleep(1_000);
      expect(idsIn(registry)).toEqual([id]);
      expect(failed.signal.aborted).toBe(false);
    }),
  );

  /** Returns the results of `serve` for the ports 80 to 82, and the first promise and signal that the program saw. */
  async function search(registry: Registry, idOf: (port: number) => string) {
    for (const port of [80, 81]) createServer().listen(port);
    const server = createServer();
    const first = await registry.serve('web', server, { id: idOf(80) });
    const { registered, signal } = first;
    await once(server.listen(80), 'error');
    await registry.serve('web', server, { id: idOf(81) });
    await once(server.listen(81), 'error');
    const last = await registry.serve('web', server, { id: idOf(82) });
    await once(server.listen(82), 'listening');
    await last.registered;
    return { server, first, last, registered, signal };
  }

  it.each<[string, (port: number) => string]>([
    ['equal ids', () => 'web'],
    ['the port in the id', (port) => `web-${port}`],
  ])("gives a failed attempt its successor's registration and abort, with %s", (_, idOf) =>
    play(async (registry) => {
      const { first, last, registered, signal } = await search(registry, idOf);
      expect(await registered).toBe(last.registration);
      expect(first.registration).toBe(last.registration);
      expect(signal.aborted).toBe(false);
      await last.stop();
      expect(signal.aborted).toBe(true);
    }),
  );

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

  it('stops the server through a failed attempt with the same id', () =>
    play(async (registry) => {
      const { server, first } = await search(registry, () => 'web');
      await first.stop();
      expect([server.listening, idsIn(registry)]).toEqual([false, []]);
    }));

  it('keeps the server if the program stops a failed attempt with another id', () =>
    play(async (registry) => {
      const { server, first, signal } = await search(registry, (port) => `web-${port}`);
      await first.stop();
      expect([server.listening, idsIn(registry), signal.aborted]).toEqual([
        true,
        ['web-82'],
        false,
      ]);
    }));

  it('goes on if the program stops a failed attempt just after the next serve', () =>
    play(async (registry) => {
      createServer().listen(80);
      const server = createServer();
      const failed = await registry.serve('web', server);
      await once(server.listen(80), 'error');
      await registry.serve('web', server);
      await failed.stop();
      await once(server.listen(81), 'listening');
      await sleep(1_000);
      expect(idsIn(registry)).toEqual(['web']);
    }));

  it('aborts the first signal at a stop after 5,000 attempts', { tags: 'long' }, () =>
    play(async (registry) => {
      createServer().listen(80);
      const server = createServer();
      const first = await registry.serve('web', server);
      const aborted = once(first.signal, 'abort');
      for (let count = 0; count < 5_000; count += 1) {
        await once(server.listen(80), 'error');
        await registry.serve('web', server);
      }
      await once(server.listen(81), 'listening');
      await Promise.all([first.stop(), aborted]);
      expect([server.listening, idsIn(registry)]).toEqual([false, []]);
    }),
  );

  it('renews the promise and the signal of a failed attempt after a pause between close and listen', () =>
    play(async (registry) => {
      for (const port of [80, 81]) createServer().listen(port);
      const server = createServer();
      const first = await registry.serve('web', server, { id: 'web-80' });
      await once(server.listen(80), 'error');
      const second = await registry.serve('web', server, { id: 'web-81' });
      await once(server.listen(81), 'error');
      await once(server.close(), 'close');
      await expect(first.registered).rejects.toMatchObject({ code: 'ERR_STATE' });
      await once(server.listen(82), 'listening');
      expect(await first.registered).toBe(await second.registered);
      expect(first.signal.aborted).toBe(false);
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
