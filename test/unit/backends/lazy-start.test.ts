/** A registry on a backend outlives the request in which it is started, and does not inherit its deadline. */

import { firstValueFrom, map, skip } from 'rxjs';
import { expect, it } from 'vitest';

import { timeLeftMs, withDeadline } from '../../../src/system/requests/deadline.ts';
import { FakeServer } from '../../support/fakes/fake-backend.ts';
import { openOn } from '../../support/fakes/side-by-side.ts';

it('its check functions have no deadline', async () => {
  await using registry = await openOn(new FakeServer(), 'a');
  const left = new Promise((resolve, reject) => {
    const checks = [{ run: () => resolve(timeLeftMs()) }];
    withDeadline(600_000, () => registry.register('web', { port: 80, checks })).catch(reject);
  });
  expect(await left).toBe(Infinity);
});

it('its subscribers have no deadline', async () => {
  const server = new FakeServer();
  await using owner = await openOn(server, 'a');
  await owner.register('web', { port: 80 });
  await using reader = await withDeadline(600_000, () => openOn(server, 'b'));
  const left = firstValueFrom(reader.watch('web').pipe(skip(1), map(timeLeftMs)));
  // The change must come from the reader's own connection, not from a call of this test.
  server.endWatches();
  for (const [key, entry] of server.entries)
    server.entries.set(key, { ...entry, record: { ...entry.record, port: 81 } });
  expect(await left).toBe(Infinity);
});
