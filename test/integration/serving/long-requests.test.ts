/** Streams and upgraded connections that would hold a stop until its timeout. */

import { addAbortListener, EventEmitter, once } from 'node:events';
import { readFileSync } from 'node:fs';
import * as http from 'node:http';
import * as net from 'node:net';
import { buffer } from 'node:stream/consumers';

import type { Registry, Served } from 'folkmoot/registry';
import { describe, expect, it } from 'vitest';

import { ask, ip, member, portOf } from './member.ts';

const AsyncFunction = async function () {}.constructor as FunctionConstructor;

/** Runs the recipe of the manual, on a free port. */
async function recipe(registry: Registry, records: EventEmitter) {
  const page = readFileSync(new URL('../../../docs/reference/SERVING.md', import.meta.url), 'utf8');
  const [, code = ''] = /import { addAbortListener }[^\n]*\n(.*?)```/s.exec(page) ?? [];
  const names = { addAbortListener, createServer: http.createServer, registry, records };
  const body = `${code.replace('8080', `0, '${ip}'`)}\nreturn { server, served };`;
  const run = new AsyncFunction(...Object.keys(names), body);
  return (await run(...Object.values(names))) as { server: http.Server; served: Served };
}

describe.concurrent('a stop', () => {
  it("ends a stream that begins after the signal, with the manual's recipe", async () => {
    await using one = await member();
    const records = new EventEmitter();
    const { server, served } = await recipe(one.registry, records);
    await served.registered;
    const options = { agent: new http.Agent({ keepAlive: true }), port: portOf(server) };
    const first = ask(server, '/', options);
    await once(server, 'request');
    // The head goes out before the drain, so the connection stays open for a second request.
    records.emit('record', 1);
    const stopping = served.stop({ timeoutMs: 600_000 });
    expect(await first).toMatchObject({ body: '1\n', connection: 'keep-alive' });
    expect(await ask(server, '/', options)).toMatchObject({ code: 200, body: '' });
    await stopping;
    expect([records.listenerCount('record'), one.warnings]).toEqual([0, []]);
  });

  it('names that recipe when it cuts a stream off', async () => {
    await using one = await member();
    const server = http.createServer().listen(0, ip);
    const served = await one.registry.serve('log', server, { check: false, drainGraceMs: 0 });
    const asked = ask(server, '/').catch(() => 'cut off');
    await once(server, 'request');
    await served.stop({ timeoutMs: 0 });
    expect(await asked).toBe('cut off');
    expect(one.warnings).toContainEqual(expect.stringContaining('addAbortListener'));
  });

  it.each([
    ['comes late', 'cd'],
    ['never comes', ''],
  ])("closes an idle WebSocket if the rest of its request's body %s", async (_, rest) => {
    await using one = await member();
    const accepted = 'HTTP/1.1 101 Switching Protocols\r\n\r\n';
    const server = http.createServer().on('upgrade', (_request, stream) => stream.write(accepted));
    const served = await one.registry.serve('web', server.listen(0, ip), { check: false });
    const socket = net.connect(portOf(server), ip);
    const received = buffer(socket);
    socket.write(
      'GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: websocket\r\nContent-Length: 4\r\n\r\nab',
    );
    await once(server, 'upgrade');
    socket.write(rest);
    // With this timeout, a stop that waits for the client fails the test.
    await served.stop({ timeoutMs: 600_000 });
    expect((await received).toString('latin1')).toBe(`${accepted}\x88\x02\x03\xe9`);
    expect(one.warnings).toEqual([]);
  });
});
