/** Sends one HTTP request on its own connection, for an HTTP check. */

import { Buffer } from 'node:buffer';
import { connect as connectByHttp2, constants } from 'node:http2';
import type { ClientHttp2Session } from 'node:http2';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { unescape } from 'node:querystring';
import { connect as tlsConnect } from 'node:tls';
import type { TLSSocket } from 'node:tls';

import { unbracketed } from '../system/network/tls-name.ts';
import { unpooled } from '../system/unpooled.ts';
import { compileMatch } from './body-match.ts';
import type { CheckProbe } from './check-spec.ts';
import type { Closer } from './closer.ts';
import { ResponseReader, checkBodyBytesMax, statusOf } from './http-response.ts';
import type { HttpResponse } from './http-response.ts';
import { lookUpUntil } from './look-up.ts';
import { tlsOptions } from './tls-options.ts';

type HttpProbe = Extract<CheckProbe, { kind: 'http' }>;

/** How often a health check inspects a partly received body. The check ends early if its result is certain. */
const checkBodyWaitMs = 100;

/** The headers about an HTTP/1 connection, which HTTP/2 forbids. It allows `TE: trailers`. */
const onlyHttp1 =
  /^(?:(?:proxy-)?connection|keep-alive|transfer-encoding|upgrade|http2-settings|te)$/;

/** What all runs of a check have in common. */
interface Request {
  readonly url: URL;
  readonly http1Bytes: Buffer;
}

const requests = new WeakMap<HttpProbe, Request>();

/** Sends the request, resolves with the response, and closes the connection. Rejects if `signal` aborts. */
export async function exchange(
  probe: HttpProbe,
  signal: AbortSignal,
  closer: Closer,
): Promise<HttpResponse> {
  signal.throwIfAborted();
  const { url, http1Bytes } = requests.getOrInsertComputed(probe, requestOf);
  const socket = open(url, probe, signal);
  socket.unref();
  const abort = (): void => void socket.destroy(signal.reason as Error);
  signal.addEventListener('abort', abort, { once: true });
  try {
    if (isTls(socket)) await secured(socket);
    const isHttp2 = isTls(socket) ? socket.alpnProtocol === 'h2' : probe.http2 === true;
    const session = isHttp2 ? connectByHttp2(url, { createConnection: () => socket }) : undefined;
    const response = await (session
      ? overHttp2(session, socket, url, probe)
      : overHttp1(socket, http1Bytes, probe));
    signal.throwIfAborted();
    if (session) closer.closeSession(session, socket);
    else closer.close(socket);
    return response;
  } catch (error) {
    socket.destroy();
    throw error;
  } finally {
    signal.removeEventListener('abort', abort);
  }
}

function requestOf(probe: HttpProbe): Request {
  const url = new URL(probe.url);
  const lines = Object.entries(headersOf(url, probe)).map(([name, value]) => `${name}: ${value}`);
  const head = [`${probe.method} ${pathOf(url)} HTTP/1.1`, ...lines, '', ''].join('\r\n');
  const bytes = Buffer.concat([Buffer.from(head, 'latin1'), Buffer.from(probe.body ?? '')]);
  return { url, http1Bytes: unpooled(bytes) };
}

function open({ protocol, hostname, port }: URL, { tls }: HttpProbe, signal: AbortSignal): Socket {
  const target = { host: unbracketed(hostname), lookup: lookUpUntil(signal) };
  if (protocol === 'http:') return connect({ ...target, port: Number(port || 80) });
  return tlsConnect({
    ...target,
    port: Number(port || 443),
    ...tlsOptions(tls, hostname),
    ALPNProtocols: ['h2', 'http/1.1'],
  });
}

function isTls(socket: Socket): socket is TLSSocket {
  return 'encrypted' in socket;
}

function secured(socket: TLSSocket): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.once('secureConnect', resolve);
    socket.once('error', reject);
    socket.once('close', () => reject(new Error('closed before it was open')));
  });
}

function overHttp1(socket: Socket, request: Buffer, probe: HttpProbe): Promise<HttpResponse> {
  const reader = new ResponseReader(probe.method);
  return new Promise((resolve, reject) => {
    const settle = (): void => {
      try {
        resolve(reader.answer());
      } catch (error) {
        reject(error);
      }
    };
    socket.on('data', (piece: Buffer) => {
      try {
        const hadHead = reader.hasHead;
        reader.push(piece);
        if (reader.isComplete) settle();
        else if (reader.hasHead && !hadHead) cutShort(socket, probe, () => reader.answer(), settle);
      } catch (error) {
        reject(error);
      }
    });
    socket.once('error', (error) => (reader.hasHead ? settle() : reject(error)));
    socket.once('close', settle);
    socket.write(request);
  });
}

function overHttp2(
  session: ClientHttp2Session,
  socket: Socket,
  url: URL,
  probe: HttpProbe,
): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    session.once('error', reject);
    const { host, ...headers } = headersOf(url, probe);
    const allowed = Object.entries(headers).filter(
      ([name, value]) => !onlyHttp1.test(name) || (name === 'te' && value === 'trailers'),
    );
    const stream = session.request(
      {
        ':method': probe.method,
        ':path': pathOf(url),
        ':authority': host,
        ...Object.fromEntries(allowed),
      },
      // By default, Node.js sends no body with GET, HEAD or DELETE.
      { endStream: probe.body === undefined },
    );
    let status = 0;
    let location: string | undefined;
    const pieces: Buffer[] = [];
    let bytes = 0;
    const response = (): HttpResponse => ({
      status,
      reason: '',
      location,
      body: Buffer.concat(pieces),
    });
    const settle = (): void => {
      if (status === 0) reject(new Error('the connection was closed: no answer'));
      else resolve(response());
      // The session cannot close while the rest of a body is under way.
      if (!stream.readableEnded) stream.close(constants.NGHTTP2_CANCEL);
    };
    stream.once('response', (received) => {
      status = received[':status'] ?? 0;
      ({ location } = received);
      cutShort(socket, probe, response, settle);
    });
    stream.on('data', (piece: Buffer) => {
      pieces.push(piece);
      bytes += piece.length;
      if (bytes >= checkBodyBytesMax) settle();
    });
    stream.once('error', (error) => (status === 0 ? reject(error) : settle()));
    stream.once('end', settle);
    stream.once('close', settle);
    stream.end(probe.body);
  });
}

/** Stops reading the body as soon as the check's result is certain. Some servers send a body that never ends. */
function cutShort(
  socket: Socket,
  { match, statuses }: HttpProbe,
  soFar: () => HttpResponse,
  settle: () => void,
): void {
  const timer = setInterval(() => {
    const { status, body } = soFar();
    const isMatched = match === undefined || compileMatch(match).test(body.toString());
    if (isMatched || statusOf(status, statuses) === 'critical') settle();
  }, checkBodyWaitMs).unref();
  socket.once('close', () => clearInterval(timer));
}

/** The request's headers, with lower-case names. */
function headersOf(url: URL, { method, headers, body }: HttpProbe): Record<string, string> {
  const own = Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value] as const);
  const { username, password } = url;
  const credentials = Buffer.from(`${unescape(username)}:${unescape(password)}`);
  const hasBody = body !== undefined || !['GET', 'HEAD', 'OPTIONS'].includes(method);
  return {
    host: url.host,
    // Some servers reject requests without these headers.
    'user-agent': 'folkmoot',
    accept: '*/*',
    ...(username + password !== '' && { authorization: `Basic ${credentials.toString('base64')}` }),
    ...(hasBody && { 'content-length': String(Buffer.byteLength(body ?? '')) }),
    ...Object.fromEntries(own),
    connection: 'close',
  };
}

function pathOf({ pathname, search }: URL): string {
  return `${pathname}${search}`;
}
