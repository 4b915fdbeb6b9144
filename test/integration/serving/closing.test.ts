/** However a program closes a served server, the service drains and is deregistered. */

import { once } from 'node:events';
import * as http from 'node:http';
import * as http2 from 'node:http2';
import * as https from 'node:https';
import * as net from 'node:net';
import { fileURLToPath } from 'node:url';

import fastify from 'fastify';
import folkmoot from 'folkmoot/fastify';
import { dualRegistry } from 'folkmoot/registry';
import type { Registration } from 'folkmoot/registry';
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
  it('drains, and is deregistered after its running request', async () => {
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

  it.each(['after its drain', 'during a request', 'after its deregistration'])(
    'is listed again, with its updates, each time it listens on the same port %s',
    async (when) => {
      await using one = await member();
      const server = http.createServer().listen(0, ip);
      const served = await one.registry.serve('web', server, { health: () => true });
      const [port, registration] = [portOf(server), await served.registered];
      for (const tag of ['first', 'second']) {
        await registration.update({ tags: [tag] });
        const { signal } = served;
        const answer = ask(server, '/');
        const [, response] = await once(server, 'request');
        bypass(server);
        if (when !== 'during a request') response.end();
        await waitFor(() => signal.aborted);
        if (when.endsWith('deregistration'))
          await waitFor(() => one.registry.registrations.size === 0);
        server.listen(port, ip);
        await waitFor(() => served.signal !== signal);
        expect(await one.registry.waitFor('web')).toMatchObject([{ port, tags: [tag] }]);
        response.end();
        expect([(await answer).code, (await ask(server, '/health')).code]).toEqual([200, 200]);
      }
      await one.node.stop();
      expect([server.listening, one.warnings]).toEqual([false, []]);
    },
  );

  it.each(['listens again at once', 'is in a dual registry'])(
    'does not drain if it %s',
    async (how) => {
      await using one = await member();
      await using other = await member('other');
      const isDual = how.includes('dual');
      const registry = isDual
        ? dualRegistry({ read: one.registry, shadow: other.registry })
        : one.registry;
      const [server, later] = [
        http.createServer().listen(0, ip),
        http.createServer().listen(0, ip),
      ];
      const served = await registry.serve('web', server);
      await one.registry.serve('later', later);
      const [port, { signal }] = [portOf(server), served];
      await once(bypass(server), 'close');
      if (!isDual) server.listen(port, ip);
      bypass(later);
      await waitFor(() => !one.registry.registrations.has('later'));
      expect([signal.aborted, served.registration?.instance?.mode]).toEqual([false, 'serving']);
    },
  );

  it('accepts calls while it is deregistered, and returns with their changes', async () => {
    await using one = await member();
    const server = http.createServer().listen(0, ip);
    const served = await one.registry.serve('web', server, { checks: [{ ttlMs: 60_000 }] });
    const [port, registration] = [portOf(server), await served.registered];
    bypass(server);
    await waitFor(() => one.registry.registrations.size === 0);
    await registration.report('ttl', 'passing');
    await registration.update({ tags: ['new'] });
    await registration.maintenance(true);
    server.listen(port, ip);
    expect(await waitFor(() => registration.instance)).toMatchObject({
      mode: 'maintenance',
      tags: ['new'],
    });
    await registration.deregister();
    await expect(registration.report('ttl', 'passing')).rejects.toThrow('deregistered');
  });

  it.each<[string, (registration: Registration) => unknown, object]>([
    ['its last report', () => {}, { mode: 'serving', status: 'passing' }],
    ['a new report', (one) => one.report('ttl', 'warning'), { status: 'warning' }],
    ["the program's drain", (one) => one.drain({ graceMs: 0 }), { mode: 'draining' }],
    ["the program's mode", (one) => one.update({ mode: 'draining' }), { mode: 'draining' }],
  ])('returns with %s', async (_what, meanwhile, expected) => {
    await using one = await member();
    const server = http.createServer().listen(0, ip);
    const served = await one.registry.serve('web', server, { checks: [{ ttlMs: 600_000 }] });
    const [port, registration] = [portOf(server), await served.registered];
    await registration.report('ttl', 'passing');
    await registration.update({ tags: ['new'] });
    bypass(server);
    await waitFor(() => one.registry.registrations.size === 0);
    await meanwhile(registration);
    server.listen(port, ip);
    const { mode, checks } = await waitFor(() => registration.instance);
    expect({ mode, ...checks.find(({ name }) => name === 'ttl') }).toMatchObject(expected);
  });

  it('holds no check id while it is deregistered, even after an update', async () => {
    await using one = await member();
    const server = http.createServer().listen(0, ip);
    const checks = [{ id: 'heartbeat', ttlMs: 60_000 }];
    const served = await one.registry.serve('web', server, { checks });
    bypass(server);
    await waitFor(() => one.registry.registrations.size === 0);
    await served.registration?.update({ tags: ['new'] });
    await one.registry.register({ service: 'next', port: 1, checks });
    expect([...one.registry.registrations.keys()]).toEqual(['next']);
  });

  it.each(['stop', 'deregister', 'a late deregister'])(
    'stays unlisted on the same port after %s',
    async (call) => {
      await using one = await member();
      const server = http.createServer().listen(0, ip);
      const web = await one.registry.serve('web', server);
      await one.registry.serve('admin', server);
      const port = portOf(server);
      if (call === 'deregister') await web.registration?.deregister();
      bypass(server);
      await waitFor(() => one.registry.registrations.size === 0);
      if (call === 'stop') await web.stop();
      if (call === 'a late deregister') await web.registration?.deregister();
      server.listen(port, ip);
      await one.registry.waitFor('admin');
      expect([...one.registry.registrations.keys()]).toEqual(['admin']);
    },
  );

  it.each([false, true])('gives way to a new serve on that port; late: %s', async (isLate) => {
    await using one = await member();
    const server = http.createServer().listen(0, ip);
    const first = await one.registry.serve('web', server);
    const [port, { signal }] = [portOf(server), first];
    bypass(server);
    if (isLate) await waitFor(() => signal.aborted);
    server.listen(port, ip);
    if (isLate) await waitFor(() => first.signal !== signal);
    await one.registry.serve('web', server, { tags: ['new'] });
    await one.registry.waitFor('web', { tag: 'new' });
    expect(one.warnings).toEqual([]);
  });

  it.each([false, true])('keeps Fastify until the node stops; listens: %s', async (listens) => {
    await using one = await member();
    let closes = 0;
    const app = fastify().addHook('onClose', async () => void (closes += 1));
    await app.register(folkmoot, { registry: one.registry, service: 'web' });
    await app.listen({ host: ip, port: 0 });
    await one.registry.waitFor('web');
    const port = portOf(app.server);
    bypass(app.server);
    await waitFor(() => one.registry.registrations.size === 0);
    if (listens)
      await Promise.all([
        once(app.server.listen(port, ip), 'listening'),
        one.registry.waitFor('web'),
      ]);
    expect(closes).toBe(0);
    await one.node.stop();
    expect(closes).toBe(1);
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
