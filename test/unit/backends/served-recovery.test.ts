/** A server from `serve` is registered again when what kept it out has ended. */
// @module-tag long
// @module-tag io

import { once } from 'node:events';
import { createServer } from 'node:net';

import { describe, expect, it, vi } from 'vitest';

import { FolkmootError } from '../../../src/model/error.ts';
import type { Registry } from '../../../src/registry/api.ts';
import { systemClock } from '../../../src/registry/clock.ts';
import { dualRegistry } from '../../../src/registry/dual-registry.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { openOn } from '../../support/fakes/side-by-side.ts';
import { FakeServer } from '../../support/fakes/fake-backend.ts';

/** The fake store gives its nodes another address, so a server on loopback must name its own. */
const address = '127.0.0.1';
const check = { intervalMs: 100, rise: 1, fall: 1, deregisterCriticalAfterMs: 100 };

/** Serves `web`, and lets it expire. */
async function expired(registry: Registry) {
  const database = { isUp: true, questions: 0 };
  const health = () => ((database.questions += 1), database.isUp);
  const options = { health, check, eventLoopCheck: false, drainGraceMs: 0, address } as const;
  const served = await registry.serve('web', createServer().listen(0, address), options);
  await served.registration?.update({ tags: ['v2'] });
  await registry.waitFor('web');
  database.isUp = false;
  await waitFor(() => registry.resolve('web', { healthy: false }).length === 0);
  return { database, served, [Symbol.asyncDispose]: () => served.stop() };
}

describe.concurrent('a served server', () => {
  it('comes back after an expiry when it is well, and its registration still works', async () => {
    await using registry = await openOn(new FakeServer(), 'a');
    await using web = await expired(registry);
    const { questions } = web.database;
    await waitFor(() => web.database.questions > questions);
    expect(registry.registrations.size).toBe(0);
    web.database.isUp = true;
    expect(await registry.waitFor('web')).toMatchObject([{ tags: ['v2'] }]);
    await (await web.served.registered).maintenance(true);
    expect(registry.resolve('web')).toEqual([]);
  });

  it('comes back in both sides of a dual registry', async () => {
    const [read, shadow] = [
      await openOn(new FakeServer(), 'a'),
      await openOn(new FakeServer(), 'a'),
    ];
    await using dual = dualRegistry({ read, shadow });
    await using web = await expired(dual);
    await waitFor(() => shadow.registrations.size === 0);
    web.database.isUp = true;
    await waitFor(() => read.resolve('web').length + shadow.resolve('web').length === 2);
  });

  it('gives way to a program that registers the expired service again itself', async () => {
    await using registry = await openOn(new FakeServer(), 'a');
    await using web = await expired(registry);
    web.database.isUp = true;
    await registry.waitFor('web');
    await registry.register('web', { port: 1 });
    await web.served.stop();
    expect(registry.resolve('web')).toMatchObject([{ port: 1 }]);
  });

  it('is registered once the store stops refusing it', async () => {
    const store = new FakeServer();
    store.refuse = () => new FolkmootError('ERR_BACKEND', 'no', {});
    await using registry = await openOn(store, 'a');
    const server = createServer();
    await using served = await registry.serve('web', server, { drainGraceMs: 0, address });
    await once(server.listen(0, address), 'listening');
    await expect(served.registered).rejects.toMatchObject({ code: 'ERR_BACKEND' });
    store.refuse = () => undefined;
    await waitFor(() => served.registration);
    expect([...store.entries.keys()]).toEqual(['a/web']);
  });
});

it('an expired server is no longer asked for its health when the registry has closed', async () => {
  const registry = await openOn(new FakeServer(), 'a');
  await using web = await expired(registry);
  using after = vi.spyOn(systemClock, 'after');
  await waitFor(() => after.mock.calls.some(([ms]) => ms === 1_000));
  await registry.close();
  const { questions } = web.database;
  // Run the timer of the next question now.
  for (const [, run] of after.mock.calls.filter(([ms]) => ms === 1_000)) run();
  await new Promise(setImmediate);
  expect(web.database.questions).toBe(questions);
});
