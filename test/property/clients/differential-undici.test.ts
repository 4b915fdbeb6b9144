/** A request by name sends the same bytes, and its handler sees the same events, as with undici's `Agent` by address. */
// @module-tag io

import { text } from 'node:stream/consumers';
import type { Duplex } from 'node:stream';

import * as fc from 'fast-check';
import { Agent, Dispatcher1Wrapper, Headers } from 'undici';
import type { Dispatcher } from 'undici';
import { expect, it } from 'vitest';

import { registryDispatcher, registryInterceptor } from '../../../src/clients/undici/index.ts';
import { cases } from '../../support/runner/cases.ts';
import { expectOverall } from '../../support/runner/counterexample.ts';
import { testCertificate as ca } from '../../support/clients/certificate.ts';
import { bodyFormNames, bodyForms, codeOf, host } from './callers.ts';
import { behaviourNames, scriptedServer } from './scripted-server.ts';

type Pairs = readonly (readonly [string, unknown])[];

const headerForms = {
  none: () => undefined,
  object: (pairs) => Object.fromEntries(pairs),
  array: (pairs) => pairs.flat(),
  map: (pairs) => new Map(pairs),
  iterator: (pairs) => pairs.values(),
  iterable: (pairs) => ({ [Symbol.iterator]: () => pairs.values() }),
  headers: (pairs) => new Headers(pairs.map(([name]) => [name, 'v'] as [string, string])),
  notPairs: (pairs) => new Set(pairs.flat()),
} satisfies Record<string, (pairs: Pairs) => unknown>;

const header = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.tuple(
      fc.constantFrom('x-role', 'X-Role', 'if-match', 'content-type'),
      fc.constantFrom<unknown>('a', 'ä', '', ['a', 'b'], 7, null, undefined),
    ),
  },
  fc.constantFrom<readonly [string, unknown]>(
    ['Host', 'other.name:81'],
    ['host', undefined],
    ['connection', 'close'],
    ['transfer-encoding', 'chunked'],
    ['x-bad', 'line\nbreak'],
  ),
);

const requests = fc.record({
  /** A dependency with its own undici 6 or 7 brings a legacy handler. */
  way: fc.constantFrom('legacy handler', 'current handler', 'interceptor'),
  isTls: fc.constantFrom(false, false, false, true),
  behaviour: fc.constantFrom(...behaviourNames),
  method: fc.constantFrom('GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'PATCH', 'OPTIONS'),
  path: fc.constantFrom('/', '/a%20b', '/?x=1', 'http://other.name/', '/', 'no-slash'),
  headerForm: fc.constantFrom(...(Object.keys(headerForms) as (keyof typeof headerForms)[])),
  headers: fc.array(header, { maxLength: 3 }),
  form: fc.constantFrom('none', ...bodyFormNames),
  parts: fc.array(fc.string(), { maxLength: 3 }),
  extra: fc.constantFrom<object>(
    {},
    {},
    { query: { q: ['1', '2'] } },
    { reset: true },
    { idempotent: false, blocking: false },
    { upgrade: 'echo', body: null },
    { method: 'CONNECT', path: 'other.name:443', body: null },
    { servername: 'other.name' },
    { headersTimeout: -1 },
  ),
  /** What the handler does, and in which callback. */
  reaction: fc.constantFrom('none', 'none', 'none', 'pause', 'abort', 'abort with text', 'throw'),
  reactsAt: fc.constantFrom('start', 'headers'),
});

type Request = typeof requests extends fc.Arbitrary<infer Value> ? Value : never;

/** Dispatches the request, and resolves with the events that its handler has seen. */
function eventsOf(dispatcher: Dispatcher, origin: string, request: Request): Promise<unknown[]> {
  const { method, path, reaction, reactsAt } = request;
  const events: unknown[] = [];
  let received = '';
  const control = { abort: (_reason?: unknown) => {}, pause: () => {} };
  const note = (name: string, ...values: unknown[]): void => {
    if (name !== 'start') events.push([name, ...values]);
    if (name !== reactsAt || reaction === 'none') return;
    if (reaction === 'throw') throw new RangeError('from the handler');
    if (reaction === 'pause') control.pause();
    else control.abort(reaction === 'abort' ? undefined : 'enough');
  };
  return new Promise((resolve) => {
    const end = (...last: unknown[]): void => resolve([...events, last, received]);
    const fail = (error: unknown): void =>
      end('error', error instanceof Error ? codeOf(error) : error);
    const upgraded = (status: number, socket: Duplex): void => {
      if (request.behaviour === 'switches') void text(socket).then((raw) => end(status, raw));
      else end(status, socket.on('error', () => undefined).destroy().destroyed);
    };
    const common = {
      onBodySent: (chunk: unknown) => note('body sent', Buffer.byteLength(chunk as Buffer)),
      onRequestSent: () => note('request sent'),
      onResponseStarted: () => note('response started'),
    };
    const legacy = {
      onConnect(abort: typeof control.abort) {
        control.abort = abort;
        note('start');
      },
      onHeaders(status: number, headers: Buffer[], resume: () => void, statusText: string) {
        note('headers', status, headers.map(String), statusText);
        if (reaction === 'pause' && status >= 200) setImmediate(resume);
        return reaction !== 'pause' || status < 200;
      },
      onData: (chunk: Buffer) => Boolean((received += String(chunk))) || true,
      onComplete: (trailers: Buffer[] | null) => end('end', trailers?.map(String)),
      onUpgrade: (status: number, _headers: unknown, socket: Duplex) => upgraded(status, socket),
      onError: fail,
    };
    const current: Dispatcher.DispatchHandler = {
      onRequestStart(controller) {
        control.abort = (reason) => controller.abort(reason as Error);
        control.pause = () => {
          controller.pause();
          setImmediate(() => controller.resume());
        };
        note('start');
      },
      onResponseStart: (_, ...response) => note('headers', ...response),
      onResponseData: (_, chunk) => void (received += String(chunk)),
      onResponseEnd: (_, trailers) => end('end', trailers),
      onRequestUpgrade: (_, status, _headers, socket) => upgraded(status, socket),
      onResponseError: (_, error) => fail(error),
    };
    const options = {
      origin,
      method,
      path,
      headers: headerForms[request.headerForm](request.headers),
      body: bodyForms[request.form](request.parts),
      ...request.extra,
    } as Dispatcher.DispatchOptions;
    dispatcher.dispatch(options, {
      ...common,
      ...(request.way === 'legacy handler' ? legacy : current),
    });
  });
}

async function observe(request: Request, isByName: boolean) {
  await using server = await scriptedServer(request.behaviour, request.isTls);
  const registry = server.registry.asRegistry();
  // A second attempt is a difference on purpose, which `rules.test.ts` covers.
  const options = { attemptsMax: 1, connectTimeoutMs: 10_000 };
  const agent = new Agent({ connect: { ca, ...(!isByName && { servername: host }) } });
  const create = (): Dispatcher => {
    if (request.way === 'legacy handler' && !isByName) return new Dispatcher1Wrapper(agent);
    if (request.way !== 'interceptor') {
      return isByName
        ? registryDispatcher(registry, { ...options, pool: { connect: { ca } } })
        : agent;
    }
    return agent.compose(isByName ? registryInterceptor(registry, options) : (next) => next);
  };
  const dispatcher = create();
  const origin = `http${request.isTls ? 's' : ''}://${isByName ? host : `127.0.0.1:${server.port}`}`;
  const events = await eventsOf(dispatcher, origin, request);
  await dispatcher.destroy();
  return { events, bytes: server.bytes() };
}

/**
 * By name, a handler starts before there is a connection, so that it can abort while the request waits. It may then
 * abort a request that undici would refuse as invalid.
 */
function isComparable({ reaction, reactsAt }: Request, plain: readonly unknown[]): boolean {
  const isStopped = reactsAt === 'start' && reaction !== 'none' && reaction !== 'pause';
  return !isStopped || !/INVALID|Query params/.test(JSON.stringify(plain));
}

it('an undici request sends the same bytes and emits the same events by name as by address', async () => {
  let answered = 0;
  await fc.assert(
    fc.property(requests, async (request) => {
      const plain = await observe(request, false);
      fc.pre(isComparable(request, plain.events));
      expect(await observe(request, true)).toEqual(plain);
      if (plain.bytes !== '') answered += 1;
    }),
    { numRuns: cases(250) },
  );
  expectOverall(() => expect(answered).toBeGreaterThan(60));
});
