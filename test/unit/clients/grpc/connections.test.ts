/** The state of a gRPC channel follows its connections, also while the registry does not change. */
// @module-tag io

import { setImmediate } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Server, ServerCredentials, status } from '@grpc/grpc-js';
import { afterEach, expect, it, onTestFinished, vi } from 'vitest';

import { FakeRegistry } from '../../../support/fakes/fake-registry.ts';
import { waitFor } from '../../../support/results/wait-for.ts';
import { clientOf, closeAll, outcome, say, start } from '../grpc-echo.ts';

afterEach(closeAll);

it('a gRPC client fails calls with the reason while the only server is down, and connects again when it returns', async () => {
  const first = await start('a');
  const registry = new FakeRegistry();
  registry.set([first.instance]);
  const client = clientOf(registry);
  await say(client, 'x');
  first.kill();
  await waitFor(async () => (await outcome(client))?.details.includes('ECONNREFUSED') === true);
  expect(await outcome(client)).toMatchObject({ code: status.UNAVAILABLE });

  const empty = new Server();
  onTestFinished(() => empty.forceShutdown());
  await promisify(empty.bindAsync.bind(empty))(
    `127.0.0.1:${first.instance.port}`,
    ServerCredentials.createInsecure(),
  );
  await waitFor(async () => (await outcome(client))?.code === status.UNIMPLEMENTED);
});

it('a gRPC client keeps the connection to an instance that left the list while it was being dialled, and returned', async () => {
  const [a, b] = [await start('a'), await start('b')];
  const registry = new FakeRegistry();
  registry.set([a.instance]);
  const client = clientOf(registry);
  await say(client, 'x');
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  for (const { instance } of [b, a, b]) {
    registry.set([instance]);
    await setImmediate();
  }
  expect(await say(client, 'x')).toBe('b: x');
  // grpc-js gives each attempt to connect a timer of 250 ms.
  vi.advanceTimersByTime(300).useRealTimers();
  expect(await say(client, 'y')).toBe('b: y');
});
