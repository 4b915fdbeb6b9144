/** Reads that are sent to a further instance while no answer comes, by undici and by `node:http`. */
// @module-tag io

import type { ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';

import { fetch } from 'undici';
import { describe, expect, it } from 'vitest';

import { hedgedGet, RegistryAgent } from '../../../../src/clients/http/index.ts';
import type { ClientOptions, HedgingOptions } from '../../../../src/clients/http/index.ts';
import { FakeRegistry } from '../../../support/fakes/fake-registry.ts';
import { waitFor } from '../../../support/results/wait-for.ts';
import { closeAfterTest, dispatcherOf, start, url } from '../dispatchers.ts';
import { http1, http2 } from '../protocols.ts';
import type { Protocol } from '../protocols.ts';
import type { TestServer } from '../../../support/clients/servers.ts';

type Options = ClientOptions & { readonly hedging: HedgingOptions };

const hedging = { hedgingDelayMs: 1 };

type Client = (
  registry: FakeRegistry,
  options: Options,
) => (signal?: AbortSignal) => Promise<string>;

const byUndici =
  (protocol: Protocol): Client =>
  (registry, options) => {
    const dispatcher = protocol.dispatcherOf(registry, options);
    return async (signal) =>
      (await fetch(protocol.url, { dispatcher, signal: signal ?? null })).text();
  };

const byAgent: Client = (registry, { hedging: given, ...options }) => {
  const agent = new RegistryAgent(registry.asRegistry(), options);
  closeAfterTest({ [Symbol.asyncDispose]: async () => agent.destroy() });
  return async (signal?: AbortSignal) =>
    text(await hedgedGet(url, { agent, hedging: given, signal }));
};

describe.each<[string, Protocol, Client]>([
  ['undici', http1, byUndici(http1)],
  ['undici over HTTP/2', http2, byUndici(http2)],
  ['node:http', http1, byAgent],
])('a hedged read by %s', (_, protocol, clientOf) => {
  it.each([0, 1])(
    'takes the first answer, of instance %i, and cancels the other request',
    async (winner) => {
      const servers = [await holding('a', protocol), await holding('b', protocol)];
      const answer = clientOf(registryOf(servers), { hedging })();
      const responses = await Promise.all(servers.map(({ asked }) => asked()));
      responses[winner]?.end('first');
      expect(await answer).toBe('first');
      await waitFor(() => isClosed(responses[1 - winner]!));
    },
  );

  it('asks no other instance when the answer is in time', async () => {
    const [a, b] = [await protocol.start('a'), await protocol.start('b')];
    expect(await clientOf(registryOf([a, b]), { hedging: { hedgingDelayMs: 60_000 } })()).toBe('a');
    expect(b.connections.taken).toBe(0);
  });

  it('asks as many instances as maxAttempts says', async () => {
    const [c, d] = [await holding('c', protocol), await protocol.start('d')];
    const registry = registryOf([await holding('a', protocol), await holding('b', protocol), c, d]);
    const answer = clientOf(registry, { hedging: { ...hedging, maxAttempts: 3 } })();
    (await c.asked()).end('c');
    expect([await answer, d.connections.taken]).toEqual(['c', 0]);
  });

  it.each([
    ['answers with an error', (response: ServerResponse) => response.writeHead(503).write('no')],
    ['breaks the connection', (response: ServerResponse) => response.destroy()],
  ])('waits for the other instance when one %s', async (_what, fail) => {
    const [a, b] = [await holding('a', protocol), await holding('b', protocol)];
    const answer = clientOf(registryOf([a, b]), { hedging })();
    const [slow, failing] = [await a.asked(), await b.asked()];
    fail(failing);
    await waitFor(() => isClosed(failing));
    slow.end('a');
    expect(await answer).toBe('a');
  });

  it('gives an error answer when all instances fail', async () => {
    const [a, b] = [await holding('a', protocol), await holding('b', protocol)];
    const answer = clientOf(registryOf([a, b]), { hedging })();
    for (const response of [await a.asked(), await b.asked()]) response.writeHead(503).end('no');
    expect(await answer).toBe('no');
  });

  it('cancels all requests when its caller gives up', async () => {
    const [a, b] = [await holding('a', protocol), await holding('b', protocol)];
    const caller = new AbortController();
    const answer = clientOf(registryOf([a, b]), { hedging })(caller.signal);
    const responses = [await a.asked(), await b.asked()];
    caller.abort();
    await expect(answer).rejects.toMatchObject({ name: 'AbortError' });
    await waitFor(() => responses.every(isClosed));
  });

  it('stays within the retry budget', async () => {
    const [a, b] = [await holding('a', protocol), await protocol.start('b')];
    const registry = registryOf([a, b]);
    const retryBudget = { budgetPercent: 0, minRetries: 0 };
    const answer = clientOf(registry, { hedging, retryBudget })();
    await waitFor(() => registry.resolved.length >= 2, { describe: 'the hedge is due' });
    (await a.asked()).end('a');
    expect([await answer, b.connections.taken]).toEqual(['a', 0]);
  });

  it.each([
    [true, 'hedging'],
    [{}, 'hedging.hedgingDelayMs'],
    [{ ...hedging, maxAttempts: 6 }, 'hedging.maxAttempts'],
  ])('refuses %j', async (given, option) => {
    const ask = async () => clientOf(new FakeRegistry(), { hedging: given as HedgingOptions })();
    await expect(ask()).rejects.toMatchObject({ code: 'ERR_OPTION', details: { option } });
  });
});

it('undici does not hedge a write', async () => {
  const [a, b] = [await holding('a'), await start('b')];
  const dispatcher = dispatcherOf(registryOf([a, b]), { hedging });
  const deleted = fetch(url, { dispatcher, method: 'DELETE' });
  const response = await a.asked();
  // A later read is hedged, so the delay of the first request is over, too.
  await fetch(url, { dispatcher });
  response.end();
  await deleted;
  expect(b.requests.map(({ method }) => method)).toEqual(['GET']);
});

it('node:http refuses to hedge a write, and names hedgedGet when an agent is to hedge', async () => {
  const registry = new FakeRegistry().asRegistry();
  const agent = new RegistryAgent(registry);
  await expect(hedgedGet(url, { agent, hedging, method: 'POST' })).rejects.toThrow('only reads');
  expect(() => new RegistryAgent(registry, { hedging } as ClientOptions)).toThrow('hedgedGet');
});

/** A response of HTTP/2 has no property `closed`. */
const closed = new WeakSet<ServerResponse>();
const isClosed = (response: ServerResponse): boolean => closed.has(response);

/** A server that leaves the answer to the test. */
async function holding(name: string, protocol = http1) {
  const responses: ServerResponse[] = [];
  const server = await protocol.start(name, (_, response) => {
    responses.push(response.on('close', () => closed.add(response)));
  });
  return { ...server, asked: () => waitFor(() => responses[0], { describe: `${name} is asked` }) };
}

function registryOf(servers: readonly TestServer[]): FakeRegistry {
  const registry = new FakeRegistry();
  registry.set(servers.map(({ instance }) => instance));
  return registry;
}
