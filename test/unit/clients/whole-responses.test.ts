/** A request counts until its body ends. A cut body is the instance's failure, unless the caller has cut it. */
// @module-tag io

import { once } from 'node:events';
import { get } from 'node:http';
import type { ServerResponse } from 'node:http';
import type { Readable } from 'node:stream';
import { request } from 'undici';
import { describe, expect, it } from 'vitest';

import type { ClientOptions } from '../../../src/clients/client-options.ts';
import { RegistryAgent } from '../../../src/clients/http/index.ts';
import type { FakeRegistry } from '../../support/fakes/fake-registry.ts';
import { closeAfterTest, url } from './dispatchers.ts';
import { cuttingProtocols, http1 } from './protocols.ts';
import type { Protocol } from './protocols.ts';
import { registryOf } from '../../support/clients/servers.ts';

type Client = (registry: FakeRegistry, options: ClientOptions) => () => Promise<Readable>;

describe.each<[string, Protocol, Client]>([
  ...cuttingProtocols.map((protocol): [string, Protocol, Client] => [
    `undici over ${protocol.name}`,
    protocol,
    (registry, options) => {
      const dispatcher = protocol.dispatcherOf(registry, options);
      return async () => (await request(protocol.url, { dispatcher })).body;
    },
  ]),
  [
    'node:http',
    http1,
    (registry, options) => {
      const agent = new RegistryAgent(registry.asRegistry(), options);
      closeAfterTest({ [Symbol.asyncDispose]: async () => agent.destroy() });
      return async () =>
        (
          await once(
            get(url, { agent }).on('error', () => undefined),
            'response',
          )
        )[0];
    },
  ],
])('%s', (_, protocol, clientOf) => {
  const { start } = protocol;

  /** How many of ten requests go to the first instance, whose responses `cut` ends halfway. */
  async function callsOfFirst(
    options: ClientOptions,
    cut: (response: ServerResponse, body: Readable) => void,
  ) {
    const begun: ServerResponse[] = [];
    const first = await start('a', (__, response) => {
      begun.push(response);
      response.write('half');
    });
    const send = clientOf(registryOf(first, await start('b')), options);
    for (let call = 0; call < 10; call += 1) {
      const body = (await send()).on('error', () => undefined).resume();
      const closed = new Promise((resolve) => body.on('close', resolve));
      for (const response of begun.splice(0)) cut(response, body);
      await closed;
    }
    return first.requests.length;
  }

  const outliers = { strategy: 'random', outlierDetection: true } as const;

  it.each([
    [{}, 4],
    [outliers, 5],
  ])('with %j avoids an instance after %i cut bodies', async (options, count) => {
    expect(await callsOfFirst(options, ({ req }) => protocol.cut(req))).toBe(count);
    if (protocol !== http1) return;
    expect(await callsOfFirst(options, ({ socket }) => socket?.resetAndDestroy())).toBe(count);
  });

  it('does not blame an instance for the bodies that its caller has left', async () => {
    expect(await callsOfFirst(outliers, (__, body) => body.destroy(new Error('enough')))).toBe(10);
  });
});
