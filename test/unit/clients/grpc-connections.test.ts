/** The state of a gRPC channel follows its connections, also while the registry does not change. */

import { promisify } from 'node:util';
import { Server, ServerCredentials, status } from '@grpc/grpc-js';
import { afterEach, expect, it, onTestFinished } from 'vitest';

import { FakeRegistry } from '../../support/fake-registry.ts';
import { waitFor } from '../../support/wait-for.ts';
import { clientOf, closeAll, outcome, say, start } from './grpc-echo.ts';

afterEach(closeAll);

it('fails calls with the reason while the only server is down, and connects again when it returns', async () => {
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
