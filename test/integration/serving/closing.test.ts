/** What happens to a service if its server closes without a call of `server.close()`. */

import { once } from 'node:events';
import * as http from 'node:http';
import * as http2 from 'node:http2';
import * as https from 'node:https';
import * as net from 'node:net';
import { fileURLToPath } from 'node:url';

import { describe, expect, it } from 'vitest';

import { certificates } from '../../support/tls/certificates.ts';
import { Child } from '../../support/processes/child.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { ip, member, portOf } from './member.ts';

const check = { intervalMs: 100, timeoutMs: 5_000 };

describe.concurrent.each<[string, () => net.Server]>([
  ['http', () => http.createServer()],
  ['https', () => https.createServer(certificates.server)],
  ['http2', () => http2.createServer()],
  ['secure http2', () => http2.createSecureServer(certificates.server)],
  ['net', () => net.createServer()],
])('a server of %s', (kind, create) => {
  it.each<[string, (server: net.Server, listen: AbortController) => unknown]>([
    ['is disposed of', (server) => server[Symbol.asyncDispose]()],
    ['has its signal aborted', (_, listen) => listen.abort()],
  ])('drains, closes once and is deregistered if it %s', async (_way, close) => {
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
    expect([steps, closes, one.warnings]).toEqual([['draining', true], 1, []]);
  });

  it("is critical after its prototype's close, and goes on when it listens again", async () => {
    await using one = await member();
    const steps: string[] = [];
    const server = create().on('close', () => steps.push('close'));
    const handOver = async () => steps.push('hand over');
    const close = () =>
      new Promise((done) => Object.getPrototypeOf(server).close.call(server, done));
    const served = await one.registry.serve('web', server.listen(0, ip), {
      check,
      handOver,
      ...(kind === 'net' && { health: () => server.listening }),
    });
    const [port, { signal }, registration] = [portOf(server), served, await served.registered];
    await one.registry.waitFor('web');
    await close();
    await waitFor(() => registration.instance?.status === 'critical');
    await registration.update({ tags: ['new'] });
    server.listen(port, ip);
    expect(await one.registry.waitFor('web')).toMatchObject([{ port, tags: ['new'] }]);
    expect([signal.aborted, steps]).toEqual([false, ['close']]);

    await close();
    await served.stop();
    expect([one.registry.registrations.size, steps]).toEqual([0, ['close', 'close', 'hand over']]);
  });
});

it('a service stays healthy if another server takes over its port', async () => {
  await using one = await member();
  const server = net.createServer().listen(0, ip);
  const close = server.close.bind(server);
  let callsWhileClosed = 0;
  const health = () => void (callsWhileClosed += Number(!server.listening));
  await one.registry.serve('web', server, { check, health });
  const port = portOf(server);
  await once(close(), 'close');
  await using successor = net.createServer().listen(port, ip);
  await waitFor(() => callsWhileClosed >= 8);
  expect(await one.registry.waitFor('web')).toMatchObject([{ port: portOf(successor) }]);
});

it("a stop closes a port that the prototype's listen has opened again", async () => {
  await using one = await member();
  const server = net.createServer().listen(0, ip);
  const served = await one.registry.serve('web', server);
  const port = portOf(server);
  await once(net.Server.prototype.close.call(server), 'close');
  await once(net.Server.prototype.listen.call(server, { port, host: ip }), 'listening');
  await served.stop();
  expect(server.listening).toBe(false);
});

it("a stop cuts off a hanging request after two calls of the prototype's close", async () => {
  await using one = await member();
  const server = http.createServer().listen(0);
  const served = await one.registry.serve('web', server, { drainGraceMs: 0 });
  const port = portOf(server);
  // Without a host, `listen` opens the port before the event `close` fires.
  await once(net.Server.prototype.close.call(server).listen(port), 'close');
  http.get({ host: ip, port, agent: false }).on('error', () => {});
  await once(server, 'request');
  net.Server.prototype.close.call(server);
  await served.stop({ timeoutMs: 500 });
  expect(one.warnings).toContainEqual(expect.stringContaining('that were cut off: 1.'));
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
