/** Deadlines end requests to services, and go on to the next service. */
// @module-tag io

import { get } from 'node:http';
import type { IncomingMessage, RequestListener } from 'node:http';
import { text } from 'node:stream/consumers';

import Fastify from 'fastify';
import { interceptors, request } from 'undici';
import { describe, expect, it } from 'vitest';

import folkmoot from '../../../src/plugins/fastify/index.ts';
import {
  RegistryAgent,
  timeLeftMs,
  withDeadline,
  withDeadlineOf,
  withoutDeadline,
} from '../../../src/clients/http/index.ts';
import { FakeRegistry } from '../../support/fakes/fake-registry.ts';
import { closeAfterTest, dispatcherOf, start, url } from './dispatchers.ts';

const header = 'x-envoy-expected-rq-timeout-ms';
const minute = 60_000;
const minutesLeft = () => String(Math.ceil(timeLeftMs() / minute - 0.01));
const sayMinutesLeft: RequestListener = (asked, response) => {
  response.end(withDeadlineOf(asked, minutesLeft));
};

const clients = {
  undici: (registry: FakeRegistry) => {
    const dispatcher = dispatcherOf(registry);
    return async (headers = {}) => (await request(url, { dispatcher, headers })).body.text();
  },
  'node:http': (registry: FakeRegistry) => {
    const agent = new RegistryAgent(registry.asRegistry());
    closeAfterTest({ [Symbol.asyncDispose]: async () => agent.destroy() });
    return (headers = {}) =>
      new Promise<string>((resolve, reject) => {
        const read = (response: IncomingMessage) => void text(response).then(resolve, reject);
        get(url, { agent, headers }, read).on('error', reject);
      });
  },
};

describe.each(Object.entries(clients))('a request by %s', (_, clientOf) => {
  it('takes its deadline over two hops, and leaves none behind on their connections', async () => {
    const askLast = clientOf(await serving(sayMinutesLeft));
    const ask = clientOf(
      await serving((asked, response) => {
        void withDeadlineOf(asked, async () => response.end(await askLast()));
      }),
    );
    expect(await withDeadline(2 * minute, ask)).toBe('2');
    expect(await ask()).toBe('Infinity');
  });

  it('replaces a time that was copied from another request', async () => {
    const ask = clientOf(await serving(sayMinutesLeft));
    expect(await withDeadline(minute, () => ask({ [header.toUpperCase()]: '600000' }))).toBe('1');
  });

  it.each<[string, RequestListener]>([
    ['no answer comes', () => undefined],
    ['the answer does not end', (_asked, response) => void response.write('a part')],
  ])('ends at the deadline when %s', async (_when, listener) => {
    await expect(withDeadline(50, clientOf(await serving(listener)))).rejects.toMatchObject({
      code: 'ERR_TIMEOUT',
      message: expect.stringContaining('log.service.folkmoot'),
    });
  });

  it('is not sent after the deadline', async () => {
    let count = 0;
    const ask = clientOf(await serving((_asked, response) => void response.end(`${++count}`)));
    await expect(withDeadline(0, ask)).rejects.toMatchObject({ code: 'ERR_TIMEOUT' });
    expect(await ask()).toBe('1');
  });
});

it('a redirect keeps the deadline of its request, not that of the first request on the connection', async () => {
  const registry = await serving((asked, response) => {
    if (asked.url === '/') response.writeHead(302, { location: '/there' }).end();
    else sayMinutesLeft(asked, response);
  });
  const dispatcher = dispatcherOf(registry, { connectionsMax: 1 }).compose(
    interceptors.redirect({ maxRedirections: 1 }),
  );
  const ask = async () => (await request(url, { dispatcher })).body.text();
  const answers = [
    await withDeadline(minute, ask),
    await withDeadline(3 * minute, ask),
    await ask(),
  ];
  expect(answers).toEqual(['1', '3', 'Infinity']);
});

it('the earlier of two nested deadlines applies, and withoutDeadline removes it', () => {
  expect(withDeadline(minute, () => withDeadline(2 * minute, minutesLeft))).toBe('1');
  expect(withDeadline(2 * minute, () => withDeadline(minute, minutesLeft))).toBe('1');
  expect(withDeadline(minute, () => withoutDeadline(minutesLeft))).toBe('Infinity');
  expect(() => withDeadline('5s' as never, minutesLeft)).toThrow('timeoutMs');
});

it.each(['', '0', '-1', 'soon', '1e3', '9'.repeat(400)])(
  'an invalid deadline header is ignored (%#)',
  (value) => {
    expect(withDeadlineOf({ headers: new Headers({ [header]: value }) }, timeLeftMs)).toBe(
      Infinity,
    );
  },
);

it.each([
  [true, '2'],
  [false, 'Infinity'],
])('a route of Fastify with deadlines: %s has %s minutes left', async (deadlines, left) => {
  await using server = Fastify();
  const registry = new FakeRegistry().asRegistry();
  server.register(folkmoot, { registry, service: 'log', deadlines });
  server.post('/', async () => minutesLeft());
  const at = await server.listen({ host: '127.0.0.1', port: 0 });
  const response = await fetch(at, {
    method: 'POST',
    body: 'x'.repeat(200_000),
    headers: { [header]: '120000' },
  });
  expect(await response.text()).toBe(left);
});

async function serving(listener: RequestListener): Promise<FakeRegistry> {
  const registry = new FakeRegistry();
  registry.set([(await start('one', listener)).instance]);
  return registry;
}
