/** With `partitions.routing`, the HTTP clients send a request that has got a 421 to the next holder. */

import { once } from 'node:events';
import { createServer, request as nodeRequest } from 'node:http';
import type { IncomingMessage, RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';

import { createNode, formatAddress } from 'folkmoot';
import { RegistryAgent } from 'folkmoot/http';
import { createRegistry } from 'folkmoot/registry';
import type { Partitions, Registry } from 'folkmoot/registry';
import { registryDispatcher } from 'folkmoot/undici';
import { fetch, request } from 'undici';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';

import { Resources } from '../../support/processes/resources.ts';
import { waitFor } from '../../support/results/wait-for.ts';

const url = 'http://log.service.folkmoot/';
const resources = new Resources();
let registry: Registry;
let partitions: Partitions;
/** What the holders do, the best first. */
let manners: readonly RequestListener[] = [];
/** The ranks of the holders that have got a request. */
let asked: number[] = [];

const refuses: RequestListener = (incoming, response) =>
  void text(incoming).then(() => response.writeHead(421).end('not here'));
const refusesAtOnce: RequestListener = (_, response) => void response.writeHead(421).end();
const echoes: RequestListener = (incoming, response) => void incoming.pipe(response);
const hangsUp: RequestListener = (incoming) => void incoming.socket.destroy();
const isSilent: RequestListener = () => {};

beforeAll(async () => {
  const seeds: string[] = [];
  for (const name of ['a', 'b', 'c']) {
    const node = resources.add(
      await createNode({ name, bind: '127.0.0.1:0', seeds, runtime: 'inline' }),
    );
    seeds.push(formatAddress(node.address));
    const server = createServer((incoming, response) => {
      const rank = partitions.holdersOf('k').findIndex((holder) => holder.node === name);
      asked.push(rank);
      manners[rank]?.(incoming, response);
    });
    await once(resources.add(server).listen(0, '127.0.0.1'), 'listening');
    const own = await createRegistry(node);
    const owned = own.partitions('log', { count: 1, copies: 3 });
    await owned.own({ acquire() {}, sync: false, release() {} });
    await own.register('log', { port: (server.address() as AddressInfo).port });
    resources.add({ [Symbol.asyncDispose]: async () => owned.close() });
    [registry, partitions] = [own, owned];
  }
  await waitFor(() => partitions.holdersOf('k').length === 3);
});
afterAll(() => resources[Symbol.asyncDispose]());

type Routing = Partitions['routing'];
type Post = (routing: Routing, body: string, options?: object) => Promise<string>;

function dispatcherOf(routing: Routing, options?: object) {
  const dispatcher = registryDispatcher(routing, { rendezvousKey: () => 'k', ...options });
  onTestFinished(() => dispatcher.destroy());
  return dispatcher;
}

function agentOf(routing: Routing, options?: object) {
  const agent = new RegistryAgent(routing, { rendezvousKey: 'k', ...options });
  onTestFinished(() => agent.destroy());
  return agent;
}

async function answerOf(outgoing: ReturnType<typeof nodeRequest>): Promise<string> {
  const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
  return `${response.statusCode} ${await text(response)}`;
}

const byRequest: Post = async (routing, body, options) => {
  const dispatcher = dispatcherOf(routing, options);
  const response = await request(url, { dispatcher, method: 'POST', body });
  return `${response.statusCode} ${await response.body.text()}`;
};

/** `fetch` sends its body as an iterable, and does not itself repeat one that is a stream. */
const byFetch: Post = async (routing, body, options) => {
  const dispatcher = dispatcherOf(routing, options);
  const stream = new Blob([body]).stream();
  const response = await fetch(url, { dispatcher, method: 'POST', body: stream, duplex: 'half' });
  return `${response.status} ${await response.text()}`;
};

const byAgent: Post = (routing, body, options) =>
  answerOf(nodeRequest(url, { agent: agentOf(routing, options), method: 'POST' }).end(body));

function arrange(...given: readonly RequestListener[]): void {
  [manners, asked] = [given, []];
}

describe.each([
  ["undici's request", byRequest],
  ['fetch', byFetch],
  ['node:http', byAgent],
])('a write by %s that gets a 421', (_, post) => {
  it('goes to one holder after the other, with its body', async () => {
    arrange(refusesAtOnce, refuses, echoes);
    expect([await post(partitions.routing, 'café'), asked]).toEqual(['200 café', [0, 1, 2]]);
  });

  it('ends with the 421 of the last holder, or of the last attempt', async () => {
    arrange(refuses, refuses, refuses);
    expect(await post(partitions.routing, 'x', { attemptsMax: 9 })).toBe('421 not here');
    expect(await post(partitions.routing, 'x', { attemptsMax: 2 })).toBe('421 not here');
    expect(asked).toEqual([0, 1, 2, 0, 1]);
  });

  it('is not sent a third time if the next holder may have executed it', async () => {
    arrange(refuses, hangsUp, echoes);
    await expect(post(partitions.routing, 'x')).rejects.toThrow(/closed|failed|hang up/);
    expect(asked).toEqual([0, 1]);
  });

  it('is not sent again by a client of the plain registry', async () => {
    arrange(refuses, refuses, refuses);
    expect([await post(registry, 'x'), asked.length]).toEqual(['421 not here', 1]);
  });
});

it.each([
  ['fetch', byFetch],
  ['node:http', byAgent],
])('%s passes the 421 on if the body is too long to keep', async (_, post) => {
  arrange(refuses, echoes, echoes);
  const answer = await post(partitions.routing, 'x'.repeat(100_000));
  expect([answer, asked]).toEqual(['421 not here', [0]]);
});

it('node:http passes the 421 on if the body has not ended', async () => {
  arrange(refusesAtOnce, echoes, echoes);
  const outgoing = nodeRequest(url, { agent: agentOf(partitions.routing), method: 'POST' });
  outgoing.write('x');
  expect([await answerOf(outgoing), asked]).toEqual(['421 ', [0]]);
  outgoing.end();
});

it('node:http returns to the best holder with the next request, and still times out', async () => {
  const agent = agentOf(partitions.routing);
  const post = (body: string) => nodeRequest(url, { agent, method: 'POST' }).end(body);
  const answers: string[] = [];
  for (const best of [echoes, refuses, echoes]) {
    arrange(best, echoes);
    answers.push(`${await answerOf(post(`${answers.length}`))} from ${asked.join()}`);
  }
  expect(answers).toEqual(['200 0 from 0', '200 1 from 0,1', '200 2 from 0']);
  arrange(refuses, isSilent);
  const waiting = post('x').setTimeout(200);
  await Promise.all([once(waiting, 'timeout'), waitFor(() => asked.length === 2)]);
  await once(waiting.destroy(), 'error');
});

it('a hedged read waits for the holder that has not refused it', async () => {
  let onRefused = (): void => {};
  const refused = new Promise<void>((resolve) => (onRefused = resolve));
  arrange(
    (_, response) => void refused.then(() => response.end('slow')),
    (incoming, response) => {
      incoming.socket.once('close', onRefused);
      refusesAtOnce(incoming, response);
    },
    isSilent,
  );
  const dispatcher = dispatcherOf(partitions.routing, { hedging: { hedgingDelayMs: 1 } });
  expect(await (await request(url, { dispatcher })).body.text()).toBe('slow');
});
