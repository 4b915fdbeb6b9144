/** A server that records the bytes that it gets, and answers with the bytes of a drawn behaviour. */

import { createServer } from 'node:http';
import type { Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

import { FakeRegistry } from '../../support/fakes/fake-registry.ts';
import { testCertificate, testKey } from '../../support/clients/certificate.ts';
import { served } from '../../support/clients/servers.ts';
import { host } from './callers.ts';

const ok = 'HTTP/1.1 200 Fine\r\n';
const chunked = `${ok}transfer-encoding: chunked\r\n`;
const sized = `${ok}content-length: 5\r\nset-cookie: a=1\r\nSet-Cookie: b=\xe4\r\n\r\nhello`;

export const behaviours = {
  sized: (socket) => socket.write(sized, 'latin1'),
  large: (socket) => socket.write(`${ok}content-length: 300000\r\n\r\n${'x'.repeat(300_000)}`),
  trailers: (socket) =>
    socket.write(`${chunked}trailer: sum\r\n\r\n2\r\nhi\r\n0\r\nsum: 7\r\n\r\n`),
  untilClose: (socket) => socket.end(`${ok}connection: close\r\n\r\nall of it`),
  empty: (socket) => socket.write('HTTP/1.1 204 No Content\r\n\r\n'),
  unavailable: (socket) => socket.write('HTTP/1.1 503 Busy\r\ncontent-length: 2\r\n\r\nno'),
  earlyHints: (socket) => socket.write(`HTTP/1.1 103 Early Hints\r\nlink: </a>\r\n\r\n${sized}`),
  switches: (socket) =>
    socket.end('HTTP/1.1 101 Switching\r\nconnection: upgrade\r\nupgrade: echo\r\n\r\nraw'),
  hangsUp: (socket) => socket.end(),
  breaksOff: (socket) => socket.end(`${ok}content-length: 9\r\n\r\nhalf`),
  garbage: (socket) => socket.end('no HTTP at all\r\n\r\n'),
} satisfies Record<string, (socket: Socket) => unknown>;

export type Behaviour = keyof typeof behaviours;
export const behaviourNames = Object.keys(behaviours) as Behaviour[];

/** `bytes()` is all that the server has received, without what differs between any two requests. */
export async function scriptedServer(behaviour: Behaviour, isTls: boolean) {
  const tls = { cert: testCertificate, key: testKey };
  const server: Server = isTls ? createTlsServer(tls) : createServer();
  let received = '';
  let isAnswered = false;
  const answer = (socket: Socket): void => {
    isAnswered = true;
    behaviours[behaviour](socket);
  };
  server.on(isTls ? 'secureConnection' : 'connection', (socket: TLSSocket) => {
    if (isTls) received += `[${socket.servername}]`;
    socket.on('data', (chunk: Buffer) => (received += chunk.toString('latin1')));
    socket.on('error', () => undefined);
  });
  server.on('request', (request) => request.resume().on('end', () => answer(request.socket)));
  for (const name of ['upgrade', 'connect']) server.on(name, (_, socket: Socket) => answer(socket));
  const running = await served('scripted', server);
  const registry = new FakeRegistry();
  registry.set([running.instance]);
  const bytes = (): string =>
    (isAnswered ? received : '')
      .replaceAll(`:${running.port}`, '')
      .replaceAll('127.0.0.1', host)
      .replaceAll(/formdata-undici-\d+/g, 'boundary');
  return { ...running, registry, bytes };
}
