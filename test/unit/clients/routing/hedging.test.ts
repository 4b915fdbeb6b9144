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
import type { TestServer } from '../../../support/clients/servers.ts';

type Options = ClientOptions & { readonly hedging: HedgingOptions };

const hedging = { hedgingDelayMs: 1 };

const clients = {
  undici: (registry: FakeRegistry, options: Options) => {
    const dispatcher = dispatcherOf(registry, options);
    return async (signal?: AbortSignal) =>
      (await fetch(url, { dispatcher, signal: signal ?? null })).text();
  },
  'node:http': (registry: FakeRegistry, { hedging: given, ...options }: Options) => {
    const agent = new RegistryAgent(registry.asRegistry(), options);
    closeAfterTest({ [Symbol.asyncDispose]: async () => agent.destroy() });
    return async (signal?: AbortSignal) =>
      text(await hedgedGet(url, { agent, hedging: given, signal }));
  },
};

describe.each(Object.entries(clients))('a hedged read by %s', (_, clientOf) => {
  it.each([0, 1])(
    'takes the first answer, of instance %i, and cancels the other request',
    async (winner) => {
      const servers = [await holding('a'), await holding('b')];
      const answer = clientOf(registryOf(servers), { hedging })();
      const responses = await Promise.all(servers.map(({ asked }) => asked()));
      responses[winner]?.end('first');
      expect(await answer).toBe('first');
      await waitFor(() => responses[1 - winner]?.closed);
    },
  );

  it('asks no other instance when the answer is in time', async () => {
    const [a, b] = [await start('a'), await start('b')];
    expect(await clientOf(registryOf([a, b]), { hedging: { hedgingDelayMs: 60_000 } })()).toBe('a');
    expect(b.connections.taken).toBe(0);
  });

  it('asks as many instances as maxAttempts says', async () => {
    const [c, d] = [await holding('c'), await start('d')];
    const registry = registryOf([await holding('a'), await holding('b'), c, d]);
    const answer = clientOf(registry, { hedging: { ...hedging, maxAttempts: 3 } })();
    (await c.asked()).end('c');
    expect([await answer, d.connections.taken]).toEqual(['c', 0]);
  });

  it.each([
    ['answers with an error', (response: ServerResponse) => response.writeHead(503).write('no')],
    ['breaks the connection', (response: ServerResponse) => response.destroy()],
  ])('waits for the other instance when one %s', async (_what, fail) => {
    const [a, b] = [await holding('a'), await holding('b')];
    const answer = clientOf(registryOf([a, b]), { hedging })();
    const [slow, failing] = [await a.asked(), await b.asked()];
    fail(failing);
    await waitFor(() => failing.closed);
    slow.end('a');
    expect(await answer).toBe('a');
  });

  it('gives an error answer when all instances fail', async () => {
    const [a, b] = [await holding('a'), await holding('b')];
    const answer = clientOf(registryOf([a, b]), { hedging })();
    for (const response of [await a.asked(), await b.asked()]) response.writeHead(503).end('no');
    expect(await answer).toBe('no');
  });

  it('cancels all requests when its caller gives up', async () => {
    const [a, b] = [await holding('a'), await holding('b')];
    const caller = new AbortController();
    const answer = clientOf(registryOf([a, b]), { hedging })(caller.signal);
    const responses = [await a.asked(), await b.asked()];
    caller.abort();
    await expect(answer).rejects.toMatchObject({ name: 'AbortError' });
    await waitFor(() => responses.every(({ closed }) => closed));
  });

  it('stays within the retry budget', async () => {
    const [a, b] = [await holding('a'), await start('b')];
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

/** A server that leaves the answer to the test. */
async function holding(name: string) {
  const responses: ServerResponse[] = [];
  const server = await start(name, (_, response) => void responses.push(response));
  return { ...server, asked: () => waitFor(() => responses[0], { describe: `${name} is asked` }) };
}

function registryOf(servers: readonly TestServer[]): FakeRegistry {
  const registry = new FakeRegistry();
  registry.set(servers.map(({ instance }) => instance));
  return registry;
}
