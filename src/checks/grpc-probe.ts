/** Runs gRPC checks: one call of `grpc.health.v1.Health/Check`, over Node.js's HTTP/2 client. */

import { connect, constants } from 'node:http2';
import type {
  ClientHttp2Session,
  ClientHttp2Stream,
  IncomingHttpHeaders,
  IncomingHttpStatusHeader,
} from 'node:http2';
import type { Socket } from 'node:net';
import { unescape } from 'node:querystring';
import { connect as tlsConnect } from 'node:tls';

import type { CheckOutcome } from '../machines/check-machine.ts';
import { ownCheckHeader } from '../model/checks/check-kinds.ts';
import type { CheckProbe } from './check-spec.ts';
import { Closer } from './closer.ts';
import { encodeHealthRequest, readHealthResponse } from './grpc-health.ts';
import { lookUpUntil } from './look-up.ts';
import { critical } from './outcome.ts';
import { tlsOptions } from './tls-options.ts';

/** Maximum size of a response. The expected message has only a few bytes. */
export const grpcResponseBytesMax = 1024;

type Headers = IncomingHttpHeaders & IncomingHttpStatusHeader;
type GrpcProbe = Extract<CheckProbe, { kind: 'grpc' }>;

/** A gRPC response. `headers` includes the trailers. `body` is the message with its frame header. */
interface GrpcResponse {
  readonly headers: Headers;
  readonly body: Buffer;
}

export async function runGrpcProbe(
  probe: GrpcProbe,
  signal: AbortSignal,
  closer = new Closer(),
): Promise<CheckOutcome> {
  const of = probe.service === '' ? '' : ` of ${probe.service}`;
  const what = `gRPC health${of} at ${probe.host}:${probe.port}`;
  try {
    signal.throwIfAborted();
    return judged(what, await answerOf(probe, signal, closer));
  } catch (error) {
    return critical(what, error);
  }
}

async function answerOf(
  probe: GrpcProbe,
  signal: AbortSignal,
  closer: Closer,
): Promise<GrpcResponse> {
  const { host, port, tls } = probe;
  const authority = `${host.includes(':') ? `[${host}]` : host}:${port}`;
  const target = { host, port, lookup: lookUpUntil(signal) };
  // With its own connection, HTTP/2 would replace an empty server name by the host.
  const createConnection = (): Socket =>
    tlsConnect({ ...target, ...tlsOptions(tls, host), ALPNProtocols: ['h2'] });
  const session =
    tls === undefined
      ? connect(`http://${authority}`, target)
      : connect(`https://${authority}`, { createConnection });
  session.unref();
  const connected = new Promise<Socket>((resolve) => {
    session.once('connect', (_, socket) => resolve(socket));
  });
  const abort = (): void => session.destroy(signal.reason as Error);
  signal.addEventListener('abort', abort, { once: true });
  try {
    const response = await called(session, probe.service);
    closer.closeSession(session, await connected);
    return response;
  } catch (error) {
    session.destroy();
    throw error;
  } finally {
    signal.removeEventListener('abort', abort);
  }
}

function called(session: ClientHttp2Session, service: string): Promise<GrpcResponse> {
  return new Promise((resolve, reject) => {
    session.once('error', reject);
    session.once('close', () => reject(new Error('the connection was closed')));
    const stream = session.request({
      [constants.HTTP2_HEADER_METHOD]: 'POST',
      [constants.HTTP2_HEADER_PATH]: '/grpc.health.v1.Health/Check',
      [constants.HTTP2_HEADER_CONTENT_TYPE]: 'application/grpc',
      [constants.HTTP2_HEADER_TE]: 'trailers',
      [ownCheckHeader]: '1',
    });
    stream.once('error', reject);
    collect(stream, resolve, reject);
    stream.end(encodeHealthRequest(service));
  });
}

function collect(
  stream: ClientHttp2Stream,
  resolve: (response: GrpcResponse) => void,
  reject: (error: Error) => void,
): void {
  let headers: Headers = {};
  const pieces: Buffer[] = [];
  let bytes = 0;
  const add = (more: Headers): void => {
    headers = { ...headers, ...more };
  };
  stream.on('response', add);
  stream.on('trailers', add);
  stream.on('data', (piece: Buffer) => {
    bytes += piece.length;
    if (bytes <= grpcResponseBytesMax) pieces.push(piece);
    else reject(new Error(`a response of more than ${grpcResponseBytesMax} bytes`));
  });
  stream.once('end', () => {
    if (headers[':status'] === undefined) reject(new Error('the connection was closed'));
    else resolve({ headers, body: Buffer.concat(pieces) });
  });
}

function judged(what: string, { headers, body }: GrpcResponse): CheckOutcome {
  const httpStatus = headers[':status'];
  if (httpStatus !== 200) return critical(what, `HTTP status ${httpStatus}`);
  const code = headers['grpc-status'];
  if (code !== '0') {
    const message = unescape(String(headers['grpc-message'] ?? ''));
    return critical(what, `gRPC status ${String(code)} ${message}`.trimEnd());
  }
  const serving = readHealthResponse(body);
  if (serving === undefined) return critical(what, 'the response cannot be read');
  return { status: serving === 'SERVING' ? 'passing' : 'critical', output: `${what}: ${serving}` };
}
