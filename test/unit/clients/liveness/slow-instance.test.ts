/** A connection attempt that has outlasted the default timeout still follows the registry. */
// @module-tag long
// @module-tag io

import { once } from 'node:events';
import { get } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import * as tls from 'node:tls';

import { request } from 'undici';
import { describe, expect, it } from 'vitest';

import { RegistryAgent } from '../../../../src/clients/http/index.ts';
import { createSocket } from '../../../../src/clients/net/index.ts';
import { registryDispatcher } from '../../../../src/clients/undici/index.ts';
import { FakeRegistry, instanceAt } from '../../../support/fakes/fake-registry.ts';
import { slowAcceptor } from '../../../support/network/slow-acceptor.ts';
import { deadInstance, testServer } from '../../../support/clients/servers.ts';

const url = 'http://log.service.folkmoot/';

describe.skipIf(process.platform !== 'linux').concurrent('an instance that accepts nothing', () => {
  it.each(['replaces', 'joins'])(
    'is given up when another one %s it',
    async (how) => {
      await using hung = await slowAcceptor();
      await using standby = await testServer('standby');
      const fake = new FakeRegistry();
      fake.set([instanceAt({ port: hung.port })]);
      const registry = fake.asRegistry();
      const dispatcher = registryDispatcher(registry);
      const agents = [new RegistryAgent(registry), new RegistryAgent(registry, { attemptsMax: 1 })];
      const socket = createSocket(registry, 'log').connect();
      const moved = Promise.all([
        once(socket, 'connect').then(() => socket.instance?.id),
        once(get(url, { agent: agents[0] }), 'response').then(([one]) =>
          text(one as IncomingMessage),
        ),
        request(url, { dispatcher }).then(({ body }) => body.text()),
      ]);
      // These cannot move. They fail, so that the program tries again.
      const codes: unknown[] = [];
      const failed = [
        tls.connect({ socket: createSocket(registry, 'log').connect() }),
        createSocket(registry, 'log', { attemptsMax: 1 }).connect(),
        get(url, { agent: agents[1] }),
      ].map(async (one, index) => {
        const [error] = await once(one, 'error');
        codes[index] = (error as NodeJS.ErrnoException).code;
      });
      await once(createSocket(registry, 'log', { connectTimeoutMs: 3_200 }).connect(), 'error');
      expect([socket.connecting, codes]).toEqual([true, []]);

      if (how === 'replaces') fake.set([]);
      fake.add(standby.instance);
      expect(await moved).toEqual(['standby', 'standby', 'standby']);
      await Promise.all(failed);
      expect(codes).toEqual(['ERR_NO_INSTANCE', 'ERR_NO_INSTANCE', 'ETIMEDOUT']);
      for (const one of [socket, ...agents]) one.destroy();
      await dispatcher.destroy();
    },
    30_000,
  );

  it('keeps its last attempt while the registry does not change', async () => {
    await using one = await slowAcceptor();
    await using other = await slowAcceptor();
    const fake = new FakeRegistry();
    fake.set([one, other].map(({ port }) => instanceAt({ id: `${port}`, port })));
    const registry = fake.asRegistry();
    const errors: Error[] = [];
    const waiting = [
      createSocket(registry, 'log', { attemptsMax: 1 }).connect(),
      get(url, { agent: new RegistryAgent(registry, { attemptsMax: 1 }) }),
    ].map((attempt) => attempt.on('error', (error) => errors.push(error)));
    await once(
      createSocket(registry, 'log', { attemptsMax: 1, connectTimeoutMs: 3_700 }).connect(),
      'error',
    );
    expect(errors).toEqual([]);
    for (const attempt of waiting) attempt.destroy();
  }, 30_000);

  it('is tried again if a new instance refuses, and that last attempt keeps waiting', async () => {
    await using hung = await slowAcceptor();
    await using added = await testServer('added');
    const dead = await deadInstance();
    const fake = new FakeRegistry();
    fake.set([instanceAt({ port: hung.port })]);
    const clock = new FakeRegistry();
    clock.set([instanceAt({ port: hung.port })]);
    const timeout = (connectTimeoutMs: number) =>
      once(createSocket(clock.asRegistry(), 'log', { connectTimeoutMs }).connect(), 'error');
    const errors: Error[] = [];
    const waiting = get(url, { agent: new RegistryAgent(fake.asRegistry()) });
    waiting.on('error', (error) => errors.push(error));
    await once(waiting, 'socket');
    fake.add(dead);
    await timeout(5_000);
    fake.add(added.instance);
    await timeout(2_000);
    expect(errors).toEqual([]);
    waiting.destroy();
  }, 30_000);

  it('is not tried again after it was deregistered', async () => {
    await using hung = await slowAcceptor();
    const fake = new FakeRegistry();
    const dead = await deadInstance();
    fake.set([instanceAt({ port: hung.port })]);
    const socket = createSocket(fake.asRegistry(), 'log').connect();
    await once(socket, 'connectionAttempt');
    fake.set([dead]);
    expect(await once(socket, 'error')).toMatchObject([{ code: 'ECONNREFUSED' }]);
  });
});
