/** However a program closes a served server, the service drains and is deregistered. */

import { once } from 'node:events';
import * as http from 'node:http';
import * as http2 from 'node:http2';
import * as https from 'node:https';
import * as net from 'node:net';
import { fileURLToPath } from 'node:url';

import { describe, expect, it } from 'vitest';

import { certificates } from '../../support/certificates.ts';
import { Child } from '../../support/child.ts';
import { waitFor } from '../../support/wait-for.ts';
import { ask, ip, member, portOf } from './member.ts';

const bypass = (server: net.Server): net.Server => net.Server.prototype.close.call(server);

describe.concurrent.each<[string, () => net.Server]>([
  ['http', () => http.createServer()],
  ['https', () => https.createServer(certificates.server)],
  ['http2', () => http2.createServer()],
  ['secure http2', () => http2.createSecureServer(certificates.server)],
  ['net', () => net.createServer()],
])('a server of %s', (_kind, create) => {
  it.each<[string, boolean, (server: net.Server, listen: AbortController) => unknown]>([
    ['is disposed of', true, (server) => server[Symbol.asyncDispose]()],
    ['has its signal aborted', true, (_, listen) => listen.abort()],
    [
      'is closed by its prototype',
      false,
      (server) => Object.getPrototypeOf(server).close.call(server),
    ],
  ])('drains, closes once and is deregistered if it %s', async (_way, drainsFirst, close) => {
    await using one = await member();
    const [listen, steps] = [new AbortController(), [] as unknown[]];
    let closes = 0;
    const server = create().on('close', () => (closes += 1));
    const handOver = async () =>
      steps.push(one.registry.registrations.get('web')?.instance?.mode, server.listening);
    server.listen({ host: ip, port: 0, signal: listen.signal });
    await one.registry.serve('web', server, { handOver });
    await close(server, listen);
    await waitFor(() => one.registry.registrations.size === 0);
    expect([steps, closes, one.warnings]).toEqual([['draining', drainsFirst], 1, []]);
  });
});

describe.concurrent('a server that is closed by its prototype', () => {
  it('drains at once, and is deregistered after its running request', async () => {
    await using one = await member();
    const server = http.createServer().listen(0, ip);
    const served = await one.registry.serve('web', server);
    const answer = ask(server, '/');
    const [, response] = await once(server, 'request');
    bypass(server);
    await waitFor(() => served.signal.aborted);
    expect(served.registration?.instance?.mode).toBe('draining');
    response.end('late');
    expect(await answer).toMatchObject({ body: 'late' });
    await waitFor(() => one.registry.registrations.size === 0);
  });

  it.each([false, true])('keeps a new port unless it is closed again: %s', async (closes) => {
    await using one = await member();
    const server = http.createServer().listen(0, ip);
    await one.registry.serve('web', server);
    await once(bypass(server).listen(0, ip), 'listening');
    if (closes) server.close();
    await waitFor(() => one.registry.registrations.size === 0);
    expect(server.listening).toBe(!closes);
    server.close();
  });

  it('can be served again before it listens', async () => {
    await using one = await member();
    const server = http.createServer().listen(0, ip);
    const first = await one.registry.serve('web', server);
    const second = await one.registry.serve('web', bypass(server));
    server.listen(0, ip);
    await Promise.all([first.stop(), second.registered]);
    expect(await one.registry.waitFor('web')).toMatchObject([{ port: portOf(server) }]);
    await second.stop();
    expect(server.listening).toBe(false);
  });
});

it("an HTTP/2 server keeps the program's own way to dispose of it", async () => {
  await using one = await member();
  const own = async (): Promise<void> => {};
  const server = Object.assign(http2.createServer(), { [Symbol.asyncDispose]: own });
  await one.registry.serve('web', server);
  expect(server[Symbol.asyncDispose]).toBe(own);
});

it.each(['node:http', '@grpc/grpc-js'])(
  'a worker drains its server of %s before it disconnects',
  { tags: 'long' },
  async (kind) => {
    const program = fileURLToPath(new URL('disconnect-program.mjs', import.meta.url));
    await using primary = new Child({ command: process.execPath, args: [program, kind] });
    await primary.ended;
    expect(primary.lines).toEqual(['draining', '0 registered']);
  },
);
