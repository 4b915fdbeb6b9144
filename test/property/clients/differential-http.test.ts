/** A request by name sends the same bytes, and its caller sees the same events, as with Node's `Agent` by address. */
// @module-tag io

import { AsyncLocalStorage } from 'node:async_hooks';
import { lookup as lookUp } from 'node:dns';
import http from 'node:http';
import type { ClientRequest, IncomingMessage } from 'node:http';
import https from 'node:https';
import type { RequestOptions } from 'node:https';
import { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { RegistryAgent, RegistryHttpsAgent } from '../../../src/clients/http/index.ts';
import { cases } from '../../support/runner/cases.ts';
import { expectOverall } from '../../support/runner/counterexample.ts';
import { testCertificate as ca } from '../../support/clients/certificate.ts';
import { codeOf, host } from './callers.ts';
import { behaviourNames, scriptedServer } from './scripted-server.ts';

const context = new AsyncLocalStorage<number>();

const exchanges = fc.record({
  isTls: fc.constantFrom(false, false, true),
  behaviour: fc.constantFrom(...behaviourNames),
  agent: fc.constantFrom<http.AgentOptions>({}, { keepAlive: false }, { maxSockets: 1 }),
  requests: fc.array(
    fc.record({
      method: fc.constantFrom('GET', 'HEAD', 'POST', 'PUT', 'DELETE'),
      options: fc.constantFrom<RequestOptions>(
        {},
        { headers: { 'X-Role': ['a', 'ä'], 'x-count': 7 } },
        { headers: ['Host', host, 'x-role', 'a', 'x-role', 'b'] as never },
        { headers: { host: 'other.name:81' } },
        { headers: { expect: '100-continue' } },
        { headers: { connection: 'upgrade', upgrade: 'echo' } },
        { method: 'CONNECT', path: 'other.name:443' },
        { auth: 'user:word', path: '/a?b=c' },
        { timeout: 60_000, localAddress: '127.0.0.1' },
        { maxHeaderSize: 10 },
        { servername: 'other.name' },
        { servername: 'other.name', rejectUnauthorized: false },
        { ca: [] },
      ),
      parts: fc.array(fc.string(), { maxLength: 3 }),
      reaction: fc.constantFrom('none', 'none', 'none', 'destroy', 'signal', 'pause'),
      reactsAt: fc.constantFrom('call', 'socket', 'response'),
    }),
    { minLength: 1, maxLength: 2 },
  ),
});

type Exchange = typeof exchanges extends fc.Arbitrary<infer Value> ? Value : never;
type Request = Exchange['requests'][number];

function factsOf(socket: Socket): unknown {
  const tls = socket instanceof TLSSocket && [
    socket.encrypted,
    socket.authorized,
    socket.getProtocol(),
  ];
  return [socket instanceof Socket, socket.remoteAddress, socket.timeout, tls];
}

/** Sends the request, and resolves with the events that its caller has seen, each with its async context. */
function eventsOf(send: (options: RequestOptions) => ClientRequest, drawn: Request) {
  const events: unknown[] = [];
  const aborter = new AbortController();
  const request = send({ method: drawn.method, signal: aborter.signal, ...drawn.options });
  const note = (name: string, ...values: unknown[]): void => {
    events.push([name, context.getStore(), ...values]);
    if (name !== drawn.reactsAt) return;
    if (drawn.reaction === 'destroy') request.destroy();
    if (drawn.reaction === 'signal') aborter.abort();
  };
  const closed = (emitter: NodeJS.EventEmitter): Promise<unknown> =>
    new Promise((resolve) => emitter.on('close', resolve));
  const parts = [closed(request)];
  request.on('socket', (socket) => {
    note('socket', socket.connecting, request.reusedSocket);
    if (request.reusedSocket) return;
    socket.on('lookup', (...found) => drawn.reaction === 'none' && note('lookup', ...found));
    for (const name of ['connect', 'secureConnect']) socket.on(name, () => note(name));
  });
  request.on('continue', () => note('continue'));
  request.on('information', ({ statusCode }) => note('information', statusCode));
  request.on('error', (error) => note('error', codeOf(error)));
  request.on('response', (response: IncomingMessage) => {
    let body = '';
    response.on('data', (chunk) => (body += String(chunk)));
    response.on('end', () => note('end', body, response.rawTrailers));
    response.on('error', (error) => note('response error', codeOf(error)));
    parts.push(closed(response));
    if (drawn.reaction === 'pause') {
      response.pause();
      setImmediate(() => response.resume());
    }
    note('response', response.statusCode, response.rawHeaders, factsOf(response.socket));
  });
  for (const name of ['upgrade', 'connect']) {
    request.on(name, ({ statusCode }: IncomingMessage, socket: Socket) => {
      note(name, statusCode, factsOf(socket));
      socket.destroy();
    });
  }
  // Node frames a body only for these methods.
  const hasBody = request.method.startsWith('P') && !request.hasHeader('upgrade');
  for (const part of hasBody ? drawn.parts : []) request.write(part);
  request.end();
  note('call');
  return parts[0]?.then(() => Promise.all(parts)).then(() => events);
}

async function observe({ isTls, behaviour, agent: given, requests }: Exchange, isByName: boolean) {
  await using server = await scriptedServer(behaviour, isTls);
  const [library, Named] = isTls ? [https, RegistryHttpsAgent] : [http, RegistryAgent];
  const options = { keepAlive: true, timeout: 60_000, ...given };
  const agent = isByName
    ? new Named(server.registry.asRegistry(), options)
    : new library.Agent(options);
  // The plain agent gets the same name, so that it sends the same server name and verifies the same certificate.
  const lookup: RequestOptions['lookup'] = (_name, how, done) =>
    void setImmediate(() => lookUp('127.0.0.1', how, done));
  const base = { agent, host, port: server.port, ca, lookup };
  const events: unknown[] = [];
  for (const [at, request] of requests.entries()) {
    const send = (more: RequestOptions): ClientRequest => library.request({ ...base, ...more });
    events.push(await context.run(at, () => eventsOf(send, request)));
    // Whether a further request finds a connection closed or aborted is a race, with either agent.
    const isKept =
      /sized|large|trailers|empty|unavailable/.test(behaviour) &&
      !JSON.stringify(request.options).includes('upgrade');
    if (!isKept || request.method === 'HEAD' || /destroy|signal/.test(request.reaction)) break;
  }
  agent.destroy();
  return { events, bytes: server.bytes() };
}

it('a node:http request sends the same bytes and emits the same events by name as by address', async () => {
  let reused = 0;
  await fc.assert(
    fc.property(exchanges, async (exchange) => {
      const plain = await observe(exchange, false);
      expect(await observe(exchange, true)).toEqual(plain);
      if (JSON.stringify(plain.events).includes('["socket",1,false,true]')) reused += 1;
    }),
    { numRuns: cases(200) },
  );
  expectOverall(() => expect(reused).toBeGreaterThan(0));
});
