/** The ordinary habits of a server's program: it retries `listen`, restarts, changes its checks and reuses objects. */

import { once } from 'node:events';
import { Agent, createServer, get } from 'node:http';
import type { Server } from 'node:http';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

import { describe, expect, it } from 'vitest';

import { readinessOf } from '../../../src/index.ts';
import type { FolkmootError } from '../../../src/index.ts';
import type { Registry } from '../../../src/registry/index.ts';
import { play } from '../../support/simulation/one-server.ts';

const closed = { code: 'ERR_STATE', details: { state: 'closed' } };

describe('a served server whose port is in use', () => {
  const retries = {
    'at once': (server: Server) => server.close().listen(80),
    'in the callback': (server: Server) => server.close(() => server.listen(80)),
    'after a pause': (server: Server) =>
      server.close(() => setTimeout(() => server.listen(80), 500)),
  };

  it.each(Object.entries(retries))('is listed if it closes, and listens again %s', (when, retry) =>
    play(async (registry) => {
      const predecessor = createServer().listen(80);
      setTimeout(() => predecessor.close(), 2_700);
      const server = createServer().on('error', () => setTimeout(() => retry(server), 1_000));
      const served = await registry.serve('web', server.listen(80));
      const { registered } = served;
      await sleep(10_000);
      expect(registry.resolve('web')).toMatchObject([{ port: 80 }]);
      expect([server.listening, served.signal.aborted]).toEqual([true, false]);
      expect(await served.registered).toBe(served.registration);
      expect(served.registered === registered).toBe(when !== 'after a pause');
      await registry.stop();
      expect(server.listening).toBe(false);
    }),
  );

  it('gets its rejection if it gives up, and no longer keeps the process from being ready', () =>
    play(async (registry) => {
      createServer().listen(80);
      const server = createServer();
      const served = await registry.serve('web', server);
      await once(server.listen(80), 'error');
      await server[Symbol.asyncDispose]();
      await expect(served.registered).rejects.toMatchObject(closed);
      expect(served.signal.aborted).toBe(true);
      expect(readinessOf(registry).status).toBe('ready');
      await registry.stop();
    }));

  it.each([false, true])('may call serve for each attempt; after it listens: %s', (isLate) =>
    play(async (registry) => {
      createServer().listen(80);
      const server = createServer();
      const first = await registry.serve('web', server);
      await once(server.listen(80), 'error');
      await once(server.close(), 'close');
      server.listen(81);
      if (isLate) await sleep(100);
      const second = await registry.serve('web', server, { tags: ['new'] });
      await first.stop();
      await registry.waitFor('web', { tag: 'new' });
      expect(readinessOf(registry).status).toBe('ready');
      await second.stop();
      expect(server.listening).toBe(false);
    }),
  );
});

describe('a served server that closes before it has listened', () => {
  async function serve(registry: Registry) {
    const steps: string[] = [];
    const server = createServer();
    const served = await registry.serve('web', server, {
      handOver: async () => steps.push(await sleep(5_000, 'handed over')),
    });
    served.signal.addEventListener('abort', () => steps.push('aborted'));
    const close = () => new Promise((resolve) => server.close(() => resolve(steps.push('closed'))));
    return { steps, server, served, close };
  }

  it('hands over, then calls its callback, and then aborts its signal', () =>
    play(async (registry) => {
      const { steps, served, close } = await serve(registry);
      await Promise.all([close(), once(served.signal, 'abort')]);
      expect(steps).toEqual(['handed over', 'closed', 'aborted']);
    }));

  it('hands over once if the registry stops meanwhile, and that stop waits for it', () =>
    play(async (registry) => {
      const { steps, server } = await serve(registry);
      server.on('close', () => steps.push('event')).close();
      await sleep(1_000);
      await registry.stop();
      expect(steps).toEqual(['event', 'handed over', 'aborted']);
    }));

  it('rejects `registered` without waiting for its hand-over', () =>
    play(async (registry) => {
      const { steps, server, served } = await serve(registry);
      server.close();
      await expect(served.registered).rejects.toMatchObject(closed);
      expect(steps).toEqual([]);
    }));

  it('hands over once for all failed attempts, and is listed only afterwards', () =>
    play(async (registry) => {
      const predecessor = createServer().listen(80);
      setTimeout(() => predecessor.close(), 1_000);
      const { steps, server, served } = await serve(registry);
      server.on('error', () => {
        server.close();
        setTimeout(() => server.listen(80), 300);
      });
      server.listen(80);
      await registry.waitFor('web', { healthy: false });
      expect(steps).toEqual(['handed over']);
      await sleep(10_000);
      expect([steps, await served.registered]).toEqual([['handed over'], served.registration]);
    }));

  it('waits for a hanging hand-over only until a stop times out, and is not listed meanwhile', () =>
    play(async (registry) => {
      const server = createServer();
      const served = await registry.serve('web', server, { handOver: () => new Promise(() => {}) });
      await once(server.close(), 'close');
      server.listen(80);
      await sleep(40_000);
      expect(registry.registrations.size).toBe(0);
      await served.stop({ timeoutMs: 1_000 });
      expect([server.listening, served.signal.aborted]).toEqual([false, true]);
      await sleep(1_000);
      expect(registry.registrations.size).toBe(0);
    }));

  it.each([
    ['succeeds', () => sleep(1_000), 10_000, undefined],
    ['throws', () => Promise.reject(new Error('the peer refuses')), 10_000, 'ERR_STATE'],
    ['hangs', () => new Promise(() => {}), 10_000, 'ERR_TIMEOUT'],
    ['gets no time', () => sleep(1), 100, 'ERR_TIMEOUT'],
  ])('lets the result of a stop say whether its hand-over %s', (_, handOver, timeoutMs, code) =>
    play(async (registry) => {
      await registry.serve('web', createServer().listen(80), { handOver, drainGraceMs: 1_000 });
      await registry.serve('plain', createServer().listen(81));
      const result = await (registry.stop({ timeoutMs }) as Promise<FolkmootError | undefined>);
      expect([result?.code, result?.details]).toEqual([
        code,
        code && { state: 'draining', service: 'web' },
      ]);
    }),
  );

  it('hands nothing over if it listens again at once', () =>
    play(async (registry) => {
      const { steps, server } = await serve(registry);
      server.close().listen(80);
      await sleep(10_000);
      expect([steps, registry.resolve('web').length]).toEqual([[], 1]);
    }));

  it('keeps its new `registered` through a further attempt to listen', () =>
    play(async (registry) => {
      const { server, served, close } = await serve(registry);
      createServer().listen(80);
      await close();
      await once(server.listen(80), 'error');
      const { registered } = served;
      server.close().listen(81);
      expect(await registered).toBe(served.registration);
    }));

  it('is listed if it listens later, and hands over again at its stop', () =>
    play(async (registry) => {
      const { steps, server, close } = await serve(registry);
      await close();
      server.listen(80);
      await registry.waitFor('web');
      await close();
      expect(steps).toEqual(['handed over', 'closed', 'handed over', 'aborted', 'closed']);
    }));
});

describe('a served server', () => {
  it('stays stopped if it listens only after its stop has aborted the signal', () =>
    play(async (registry) => {
      const server = createServer();
      const served = await registry.serve('web', server);
      served.signal.addEventListener('abort', () => server.listen(80));
      await served.stop();
      await sleep(1_000);
      expect([served.signal.aborted, registry.registrations.size]).toEqual([true, 0]);
    }));

  it('rejects `registered` if it closes during serve', () =>
    play(async (registry) => {
      for (const server of [createServer(), createServer().listen(80)]) {
        const serving = registry.serve('web', server);
        await once(server.close(), 'close');
        await expect((await serving).registered).rejects.toMatchObject(closed);
      }
      await sleep(1_000);
      expect(registry.registrations.size).toBe(0);
    }));

  it('can close, listen and be served again, in quick succession', () =>
    play(async (registry) => {
      const server = createServer();
      for (const port of [80, 81, 82]) {
        await registry.serve('web', server.listen(port), { drainGraceMs: 0, check: false });
        expect(registry.resolve('web', { healthy: false })).toMatchObject([{ port }]);
        if (port === 80) {
          // The graceful close looks at this connection from time to time, so it ends after the event.
          const client = connect(port, 'one');
          await once(server, 'connection');
          setTimeout(() => client.end(), 23);
        }
        await once(server.close(), 'close');
      }
    }));

  it('takes the id from a server that was closed while it waited for that id', () =>
    play(async (registry) => {
      const calls = [80, 81, 82].map((port) => {
        const server = createServer().listen(port);
        const serving = registry.serve('web', server);
        if (port < 82) server.close();
        return serving;
      });
      await Promise.all(calls);
      expect(await registry.waitFor('web')).toMatchObject([{ port: 82 }]);
    }));

  it('finishes its hand-over before its successor takes the id', () =>
    play(async (registry) => {
      const old = createServer().listen(80);
      const { signal } = await registry.serve('web', old, { handOver: () => sleep(5_000) });
      old.close();
      await registry.serve('web', createServer().listen(81));
      expect(signal.aborted).toBe(true);
    }));

  it('does not keep the registry from closing while a successor waits for its hand-over', () =>
    play(async (registry) => {
      const old = createServer().listen(80);
      const { signal } = await registry.serve('web', old, { handOver: () => sleep(20_000) });
      old.close();
      await Promise.all([registry.register('web'), registry.close()]);
      expect([signal.aborted, registry.registrations.size]).toEqual([false, 0]);
    }));

  it('keeps connections alive again if a new service replaces its stopping one', () =>
    play(async (registry) => {
      const server = createServer((_, response) => response.end(`${response.shouldKeepAlive}`));
      const first = await registry.serve('web', server.listen(80));
      await Promise.all([first.stop(), registry.serve('web', server)]);
      const asked = get('http://one/', { agent: new Agent({ keepAlive: true }) });
      expect(await text((await once(asked, 'response'))[0])).toBe('true');
    }));

  it('keeps its built-in checks in an update, and leaves the list when it is sick', () =>
    play(async (registry) => {
      let isWell = true;
      const options = { health: () => isWell, checks: [{ name: 'old', run: () => true }] };
      const web = await (
        await registry.serve('web', createServer().listen(80), options)
      ).registered;
      const names = () => web.instance?.checks.map(({ name }) => name);
      await web.update({ checks: [{ name: 'health', run: () => true }] });
      expect(names()).toEqual(['event-loop', 'health']);
      await expect(web.update({ checks: [{ ttlMs: -1 }] })).rejects.toThrow('checks[0].ttlMs');
      await web.update({ checks: [{ name: 'disk', run: () => true }] });
      expect(names()).toEqual(['health', 'event-loop', 'disk']);
      await registry.waitFor('web');
      isWell = false;
      await sleep(45_000);
      expect(web.instance?.status).toBe('critical');
    }));

  it('is registered with the options as they were at the call of serve', () =>
    play(async (registry) => {
      const [server, options] = [createServer(), { tags: ['v1'] }];
      await registry.serve('web', server, options);
      options.tags.push('v2');
      server.listen(80);
      expect(await registry.waitFor('web')).toMatchObject([{ tags: ['v1'] }]);
    }));
});
