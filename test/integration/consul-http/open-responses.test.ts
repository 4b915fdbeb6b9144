/** Clients that do not read, or that pipeline requests, hold a limited amount of memory. */
// @module-tag long

import { once } from 'node:events';
import { createServer } from 'node:http';
import type { ServerResponse } from 'node:http';
import { connect } from 'node:net';
import type { AddressInfo } from 'node:net';

import { createNode } from 'folkmoot';
import { consulHttpLimits, serveConsulHttp } from 'folkmoot/consul-http';
import { expect, it, onTestFinished } from 'vitest';
import { OpenResponses } from '../../../src/ports/consul-http/open-responses.ts';

const get = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`;

function send(port: number, text: string) {
  const socket = connect(port, '127.0.0.1').on('error', () => undefined);
  onTestFinished(() => void socket.destroy());
  socket.write(text);
  return socket;
}

it('the HTTP port counts a shared body once, and closes the oldest connections at the limit', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const open = new OpenResponses(100);
  const held = async (bytes: number, body?: object): Promise<ServerResponse> => {
    send((server.address() as AddressInfo).port, get('/'));
    const [, response] = (await once(server, 'request')) as [unknown, ServerResponse];
    open.hold(response, bytes, body);
    return response;
  };
  const shared = {};
  const all = [await held(60, shared), await held(60, shared), await held(40)];
  const closed = (): readonly boolean[] => all.map(({ req }) => req.socket.destroyed);
  expect(closed()).toEqual([false, false, false]);
  const sent = await held(60);
  expect(closed()).toEqual([true, true, false]);
  await once(sent.end(), 'close');
  await held(60);
  expect(closed()).toEqual([true, true, false]);
});

it('the HTTP port refuses too many pipelined requests or parameters, and deeply nested JSON', async () => {
  await using node = await createNode({ name: 'n1', bind: '127.0.0.1:0' });
  const { port } = (await serveConsulHttp(node, { listen: '127.0.0.1:0' })).address;
  const answersTo = async (count: number): Promise<number> => {
    const last = 'GET /v1/catalog/nodes HTTP/1.0\r\n\r\n';
    const socket = send(port, get('/v1/catalog/nodes').repeat(count - 1) + last);
    const chunks = await socket.toArray().catch(() => []);
    return chunks.join('').split(' 200 OK').length - 1;
  };
  const { pipelinedMax, parametersMax } = consulHttpLimits;
  expect(await answersTo(1 + pipelinedMax)).toBe(1 + pipelinedMax);
  expect(await answersTo(10 * pipelinedMax)).toBeLessThan(10 * pipelinedMax);

  const base = `http://127.0.0.1:${port}/v1`;
  const many = await fetch(`${base}/catalog/nodes?${'a&'.repeat(parametersMax + 1)}`);
  expect([many.status, await many.text()]).toEqual([400, 'More than 256 query parameters']);
  const body = `{"Name":"a","Check":{"TTL":${'['.repeat(30_000)}${']'.repeat(30_000)}}}`;
  const nested = await fetch(`${base}/agent/service/register`, { method: 'PUT', body });
  expect([nested.status, await nested.text()]).toEqual([400, expect.stringContaining('nested')]);
});
