import { createServer } from 'node:http2';
import type { Http2Server, ServerHttp2Stream } from 'node:http2';
import { createServer as createTcpServer } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import { Server, ServerCredentials, status as grpcStatus } from '@grpc/grpc-js';
import type { handleUnaryCall } from '@grpc/grpc-js';
import { describe, expect, it } from 'vitest';
import type { CheckTls } from '../../../src/checks/check-spec.ts';
import { runGrpcProbe } from '../../../src/checks/grpc-probe.ts';
import { certificates } from '../../support/tls/certificates.ts';
import { freePort } from '../../support/machine/ports.ts';
import { listening } from '../../support/network/listening.ts';

const signal = new AbortController().signal;

function at(port: number, service = '', tls?: CheckTls) {
  const probe = { kind: 'grpc', host: '127.0.0.1', port, service } as const;
  return tls === undefined ? probe : { ...probe, tls };
}

const healthPath = '/grpc.health.v1.Health/Check';
const bytesOf = (bytes: Buffer): Buffer => bytes;

/** A server of @grpc/grpc-js, whose health service knows `log` (serving) and `old` (not serving). */
async function grpcServer(credentials: ServerCredentials): Promise<{ port: number } & Disposable> {
  const server = new Server();
  const check: handleUnaryCall<Buffer, Buffer> = ({ request }, respond) => {
    // Field 1, a text shorter than 128 bytes.
    const service = request.toString('utf8', 2);
    const serving = { '': 1, log: 1, old: 2 }[service];
    if (serving === undefined) respond({ code: grpcStatus.NOT_FOUND, details: 'who is that' });
    else respond(null, Buffer.from([0x08, serving]));
  };
  const method = {
    path: healthPath,
    requestStream: false,
    responseStream: false,
    requestSerialize: bytesOf,
    requestDeserialize: bytesOf,
    responseSerialize: bytesOf,
    responseDeserialize: bytesOf,
  };
  server.addService({ Check: method }, { Check: check });
  const port = await new Promise<number>((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', credentials, (error, bound) => {
      if (error === null) resolve(bound);
      else reject(error);
    });
  });
  return { port, [Symbol.dispose]: () => server.forceShutdown() };
}

const trust = { ca: certificates.ca, servername: 'localhost' };

describe('a gRPC check of a server of grpc-js', () => {
  it.each([
    { service: '', is: 'passing', says: 'SERVING' },
    { service: 'log', is: 'passing', says: 'SERVING' },
    { service: 'old', is: 'critical', says: 'NOT_SERVING' },
    { service: 'nobody', is: 'critical', says: 'gRPC status 5 who is that' },
  ])('asks for $service and is $is: $says', async ({ service, is, says }) => {
    using server = await grpcServer(ServerCredentials.createInsecure());
    const outcome = await runGrpcProbe(at(server.port, service), signal);
    expect(outcome.status).toBe(is);
    expect(outcome.output.endsWith(`: ${says}`)).toBe(true);
  });

  it('uses TLS if configured, and verifies the certificate', async () => {
    const { server: own } = certificates;
    const pair = { cert_chain: Buffer.from(own.cert), private_key: Buffer.from(own.key) };
    using server = await grpcServer(ServerCredentials.createSsl(null, [pair]));
    expect((await runGrpcProbe(at(server.port, 'log', trust), signal)).status).toBe('passing');
    const byAddress = { ca: certificates.ca };
    expect((await runGrpcProbe(at(server.port, 'log', byAddress), signal)).status).toBe('passing');
    const unknown = await runGrpcProbe(at(server.port, 'log', {}), signal);
    expect(unknown.status).toBe('critical');
    expect(unknown.output).toContain('unable to verify');
    expect((await runGrpcProbe(at(server.port, 'log'), signal)).status).toBe('critical');
  });
});

/** An HTTP/2 server that answers each call as it is told. */
function answering(answer: (stream: ServerHttp2Stream) => void, server = createServer()) {
  server.on('stream', (stream: ServerHttp2Stream) => {
    stream.on('error', () => undefined); // The check hangs up on what it has had enough of.
    answer(stream);
  });
  return server;
}

function message(stream: ServerHttp2Stream, body: Uint8Array, grpc = '0'): void {
  stream.respond({ ':status': 200, 'content-type': 'application/grpc' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': grpc }));
  stream.end(body);
}

const serving = Uint8Array.from([0, 0, 0, 0, 2, 0x08, 1]);

describe('a gRPC check', () => {
  it('sends a well-formed gRPC call', async () => {
    const seen: Record<string, unknown>[] = [];
    const server = answering((stream) => message(stream, serving));
    server.on('stream', (_, headers: Record<string, unknown>) => seen.push(headers));
    await using place = await listening(server);
    expect((await runGrpcProbe(at(place.port, 'log'), signal)).status).toBe('passing');
    expect(seen).toMatchObject([
      {
        ':method': 'POST',
        ':path': healthPath,
        'content-type': 'application/grpc',
        te: 'trailers',
      },
    ]);
  });

  const odd: readonly [string, (stream: ServerHttp2Stream) => void, string][] = [
    [
      'an error in the headers alone',
      (stream) => stream.respond({ ':status': 200, 'grpc-status': '12' }, { endStream: true }),
      'gRPC status 12',
    ],
    [
      'another HTTP status',
      (stream) => stream.respond({ ':status': 404 }, { endStream: true }),
      'HTTP status 404',
    ],
    ['an error after a message', (stream) => message(stream, serving, '14'), 'gRPC status 14'],
    [
      'a message that is badly escaped',
      (stream) =>
        stream.respond({ 'grpc-status': '2', 'grpc-message': '50%' }, { endStream: true }),
      'gRPC status 2 50%',
    ],
    ['no gRPC status', (stream) => stream.respond({}, { endStream: true }), 'gRPC status'],
    ['junk', (stream) => message(stream, Buffer.from('junk')), 'cannot be read'],
    ['a flood', (stream) => message(stream, Buffer.alloc(100_000)), 'more than 1024 bytes'],
    ['a reset stream', (stream) => stream.close(2), 'NGHTTP2_INTERNAL_ERROR'],
    ['a closed connection', (stream) => stream.session?.destroy(), 'the connection was closed'],
  ];
  it.each(odd)('is critical at %s', async (_, answer, says) => {
    await using server = await listening(answering(answer));
    const outcome = await runGrpcProbe(at(server.port), signal);
    expect(outcome.status).toBe('critical');
    expect(outcome.output).toContain(says);
  });

  it('is critical where nobody listens, or nobody speaks HTTP/2', async () => {
    const refused = await runGrpcProbe(at(await freePort('127.0.0.1')), signal);
    expect(refused.status).toBe('critical');
    expect(refused.output).toContain('ECONNREFUSED');
    const old = createTcpServer((socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'));
    await using server = await listening(old);
    expect((await runGrpcProbe(at(server.port), signal)).status).toBe('critical');
  });

  it.each([
    { where: 'connecting', server: (): Http2Server => silent() },
    { where: 'calling', server: (): Http2Server => answering(() => undefined) },
  ])('ends when it is aborted while $where', async ({ server }) => {
    const controller = new AbortController();
    const place = server();
    place.on('connection', () => setImmediate(() => controller.abort(new Error('enough'))));
    await using at127 = await listening(place);
    const outcome = await runGrpcProbe(at(at127.port), controller.signal);
    expect(outcome.status).toBe('critical');
    expect((await runGrpcProbe(at(at127.port), controller.signal)).output).toContain('enough');
  });

  it('is critical over TLS with a server that does not offer HTTP/2', async () => {
    const server = createTlsServer({ ...certificates.server, ALPNProtocols: ['http/1.1'] });
    await using place = await listening(server);
    expect((await runGrpcProbe(at(place.port, '', trust), signal)).status).toBe('critical');
  });
});

/** Takes connections and says nothing. */
function silent(): Http2Server {
  // All that is wanted of it is to listen; HTTP/2 itself would greet.
  return createTcpServer() as unknown as Http2Server;
}
