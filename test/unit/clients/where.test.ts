/** The option `where` of each client, with a real registry and real servers. */
// @module-tag io

import { once } from 'node:events';
import { get } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';

import { status } from '@grpc/grpc-js';
import { Agent, interceptors, request } from 'undici';
import type { Dispatcher } from 'undici';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import type { ClientOptions } from '../../../src/clients/client-options.ts';
import type { ResolverOptions } from '../../../src/clients/grpc/index.ts';
import { RegistryAgent } from '../../../src/clients/http/index.ts';
import type { RegistryAgentOptions } from '../../../src/clients/http/index.ts';
import { createSocket } from '../../../src/clients/net/index.ts';
import { registryDispatcher, registryInterceptor } from '../../../src/clients/undici/index.ts';
import { errorCode } from '../../../src/utils/error-message.ts';
import type { Registry, ServiceInstance } from '../../../src/registry/api.ts';
import { freePort } from '../../support/machine/ports.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { FakeNode, turn } from '../../support/fakes/fake-node.ts';
import { start as startHttp, url } from './dispatchers.ts';
import { clientOf, closeAll, say, start as startGrpc } from './grpc-echo.ts';

afterEach(closeAll);

/** Resolves with the name of the server that has answered. */
type Call = () => Promise<string>;

const isNew = ({ meta }: ServiceInstance) => meta['version']!.startsWith('2');
const httpPort = async (name: string) => (await startHttp(name)).port;
const grpcPort = async (name: string) => (await startGrpc(name)).instance.port;

/** `a` has the version 1, and `b` and `c` have the version 2. */
async function open(portOf = httpPort) {
  const node = new FakeNode();
  const registry = await node.open();
  onTestFinished(() => registry.close());
  const ports = new Map<string, number>();
  const offer = (name: string, version?: string): void => {
    const meta = new Map(version === undefined ? [] : [['version', version]]);
    node.setMember(name, 'alive', '127.0.0.1');
    node.offer(name, 'log', { port: ports.get(name)!, meta });
  };
  for (const [name, version] of Object.entries({ a: '1', b: '2', c: '2' })) {
    ports.set(name, await portOf(name));
    offer(name, version);
  }
  return { node, registry, offer };
}

function byDispatcher(dispatcher: Dispatcher): Call {
  onTestFinished(() => dispatcher.destroy());
  return async () => (await request(url, { dispatcher })).body.text();
}

function byAgent(registry: Registry, options: RegistryAgentOptions): Call {
  return through(new RegistryAgent(registry, options));
}

function through(agent: RegistryAgent): Call {
  onTestFinished(() => agent.destroy());
  return async () => text((await once(get(url, { agent }), 'response'))[0] as IncomingMessage);
}

function bySocket(registry: Registry, options: ClientOptions): Call {
  return async () => {
    const socket = createSocket(registry, 'log', options).connect();
    await once(socket, 'connect');
    socket.write('GET / HTTP/1.0\r\n\r\n');
    return (await text(socket)).slice(-1);
  };
}

function byGrpc(registry: Registry, options: ResolverOptions): Call {
  const client = clientOf({ asRegistry: () => registry } as never, {}, 'log', options);
  return async () => (await say(client, 'x', 30_000)).slice(0, 1);
}

async function answersOf(call: Call, count = 12): Promise<string> {
  await turn();
  const names = new Set<string>();
  for (let sent = 0; sent < count; sent += 1) names.add(await call());
  return [...names].toSorted().join('');
}

/** Without `prepare`, like a wrapper that a program has written. */
const wrapped = (registry: Registry) =>
  ({
    resolve: registry.resolve.bind(registry),
    watch: registry.watch.bind(registry),
    waitFor: registry.waitFor.bind(registry),
  }) as Registry;

describe.each<
  [string, (registry: Registry, options: Pick<ClientOptions, 'where' | 'zone'>) => Call]
>([
  ['a dispatcher', (...given) => byDispatcher(registryDispatcher(...given))],
  [
    'an interceptor',
    (...given) => byDispatcher(new Agent().compose(registryInterceptor(...given))),
  ],
  ['an agent', byAgent],
  ['an agent with a key', (from, options) => byAgent(from, { ...options, rendezvousKey: 'k' })],
  ['an agent on a wrapper', (from, options) => byAgent(wrapped(from), options)],
  ['a socket', bySocket],
  ['gRPC', byGrpc],
])('%s', (client, callerOf) => {
  const isGrpc = client === 'gRPC';
  const portOf = isGrpc ? grpcPort : httpPort;
  const failure = (code: string, message: RegExp) => ({
    code: isGrpc ? status.UNAVAILABLE : code,
    message: expect.stringMatching(message),
  });

  it('calls only accepted instances, follows their changes, and runs the predicate once for each', async () => {
    const { registry, offer } = await open(portOf);
    const where = vi.fn<typeof isNew>(isNew);
    const call = callerOf(registry, { where });
    expect(await answersOf(call)).toMatch(/^[bc]+$/);
    expect(where).toHaveBeenCalledTimes(3);
    offer('a', '2');
    offer('b', '1');
    offer('c', '1');
    expect(await answersOf(call)).toBe('a');
    expect(where).toHaveBeenCalledTimes(6);
  });

  it('says how many instances the predicate has rejected', async () => {
    const { node, registry } = await open(portOf);
    const call = callerOf(registry, { where: () => false });
    await expect(call()).rejects.toMatchObject(failure('ERR_NO_INSTANCE', /where rejects 3\./));
    node.withdraw('a', 'log');
    await turn();
    await expect(call()).rejects.toMatchObject(failure('ERR_NO_INSTANCE', /where rejects 2\./));
  });

  it('names a zone that excludes the instances which the predicate accepts', async () => {
    const { registry } = await open(portOf);
    const call = callerOf(registry, { where: isNew, zone: 'eu' });
    const message = isGrpc ? /in the zone eu/ : /2 healthy instances are excluded by the zone eu\./;
    await expect(call()).rejects.toMatchObject(failure('ERR_NO_INSTANCE', message));
  });

  it('fails while the predicate throws for a usable instance, and harms no other client', async () => {
    const { node, registry, offer } = await open(portOf);
    const [call, other] = [callerOf(registry, { where: isNew }), callerOf(registry, {})];
    for (const mend of [() => offer('a', '1'), () => node.setMember('a', 'failed')]) {
      await call();
      offer('a');
      await turn();
      await expect(call()).rejects.toMatchObject(failure('ERR_OPTION', /option where has thrown/));
      expect(await other()).toMatch(/^[abc]$/);
      mend();
      expect(await answersOf(call)).toMatch(/^[bc]+$/);
    }
  });

  it('refuses an async predicate, and a value that is no function', async () => {
    const { registry } = await open(portOf);
    const callWith = async (where: unknown) => callerOf(registry, { where: where as never })();
    await expect(callWith(async () => true)).rejects.toMatchObject(
      failure('ERR_OPTION', /option where has returned a promise/),
    );
    await expect(callWith('v2')).rejects.toThrow(/^Option where is not valid/);
  });

  it('does not fall back to a rejected instance if the accepted ones refuse', async () => {
    const { registry } = await open((name) =>
      name === 'a' ? portOf(name) : freePort('127.0.0.1'),
    );
    await expect(callerOf(registry, { where: isNew })()).rejects.toThrow('ECONNREFUSED');
  });
});

it('a request that waits gets an instance that becomes accepted, or the error of the predicate', async () => {
  const { registry, offer } = await open();
  const where = ({ meta }: ServiceInstance) => meta['version']!.startsWith('3');
  const call = byDispatcher(registryDispatcher(registry, { where, waitMs: 600_000 }));
  const answer = call();
  offer('b', '3');
  expect(await answer).toBe('b');
  offer('b');
  await expect(call()).rejects.toMatchObject({ code: 'ERR_OPTION' });
});

it('sockets with a new function each keep their predicates apart, and share what they learn', async () => {
  const refusing = await freePort('127.0.0.1');
  const { registry } = await open(async (name) => (name === 'b' ? refusing : httpPort(name)));
  const call = (version: string) =>
    bySocket(registry, { attemptsMax: 1, where: ({ meta }) => meta['version'] === version })();
  const answers: string[] = [];
  for (let round = 0; round < 20; round += 1)
    answers.push((await call('1')) + (await call('2').catch(() => '!')));
  expect(answers.filter((pair) => pair !== 'ac').length).toBeLessThanOrEqual(1);
});

describe('an instance that becomes rejected', () => {
  it.each<[string, (registry: Registry) => Call]>([
    ['an agent', (registry) => byAgent(registry, { where: isNew })],
    ['a dispatcher', (registry) => byDispatcher(registryDispatcher(registry, { where: isNew }))],
    ['a socket', (registry) => bySocket(registry, { where: isNew })],
  ])('finishes the open request of %s', async (_client, callerOf) => {
    const held: ServerResponse[] = [];
    const holding = await startHttp('b', (_, response) => held.push(response));
    const { registry, offer } = await open(async (name) =>
      name === 'b' ? holding.port : httpPort(name),
    );
    offer('c', '1');
    const call = callerOf(registry);
    const answer = call();
    await waitFor(() => held.length === 1);
    offer('c', '2');
    offer('b', '1');
    expect(await call()).toBe('c');
    held[0]!.end('b');
    expect(await answer).toBe('b');
  });

  it('gets no request through the idle socket of an agent that is full', async () => {
    const { registry, offer } = await open();
    offer('c', '1');
    const agent = new RegistryAgent(registry, { where: isNew, maxTotalSockets: 1 });
    const call = through(agent);
    expect(await call()).toBe('b');
    await waitFor(() => Object.keys(agent.freeSockets).length === 1);
    offer('c', '2');
    offer('b', '1');
    expect(await answersOf(call, 2)).toBe('c');
  });

  it('is not asked to resume its download', async () => {
    const cutting = await startHttp('b', (_, response) => {
      response.writeHead(200, { 'content-length': 2 }).write('b', () => {
        response.destroy();
        offer('b', '1');
      });
    });
    const { registry, offer } = await open(async (name) =>
      name === 'b' ? cutting.port : httpPort(name),
    );
    offer('c', '1');
    const dispatcher = registryDispatcher(registry, { where: isNew });
    const call = byDispatcher(dispatcher.compose(interceptors.retry({ minTimeout: 1 })));
    expect(await call().catch(errorCode)).toBe('ERR_INSTANCE_LOST');
    expect(cutting.requests).toHaveLength(1);
  });
});
