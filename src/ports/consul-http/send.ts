/** Writes responses. A complete body is compressed if the client accepts gzip, and an observable is streamed. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';

import type { Observable } from 'rxjs';

import { ReadyBody } from './answer.ts';
import type { Answer } from './answer.ts';
import { consulHttpLimits } from './consul-http-limits.ts';

/**
 * Maximum number of bodies that are being compressed. Each takes 256 KiB while it waits for the thread pool, which the
 * whole process shares. Further bodies are sent uncompressed.
 */
const compressionsMax = 64;
let compressions = 0;

/** Shorter answers are not worth compressing. */
const gzipCharactersMin = 200;

/** Never rejects. */
export async function send(
  { status, headers, body }: Answer,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  response.statusCode = status;
  if (body instanceof ReadyBody)
    return sendReady(body, headersOf(headers).flat(), request, response);
  for (const [name, value] of headersOf(headers)) response.setHeader(name, value);
  if (typeof body === 'string') {
    const zipped = isWorthGzip(body.length, request) ? compressed(body) : undefined;
    if (zipped !== undefined) response.setHeader('Content-Encoding', 'gzip');
    response.end(zipped === undefined ? body : await zipped);
  } else stream(body, response);
}

/** Sends an encoded body. `headers` is a flat array of names and values. */
export function sendReady(
  body: ReadyBody,
  headers: readonly string[],
  request: IncomingMessage,
  response: ServerResponse,
): void {
  const zipping = isWorthGzip(body.bytes.length, request)
    ? (body.zipped ??= compressed(body.bytes))
    : undefined;
  if (zipping === undefined) {
    response.writeHead(200, [...headers, 'Content-Length', String(body.bytes.length)]);
    response.end(body.bytes);
    return;
  }
  void zipping.then((zipped) => {
    const length = String(zipped.length);
    response.writeHead(200, [...headers, 'Content-Encoding', 'gzip', 'Content-Length', length]);
    response.end(zipped);
  });
}

function isWorthGzip(length: number, { headers }: IncomingMessage): boolean {
  return length > gzipCharactersMin && takesGzip(headers['accept-encoding']);
}

function compressed(body: string | Buffer): Promise<Buffer> | undefined {
  if (compressions >= compressionsMax) return undefined;
  compressions += 1;
  return promisify(gzip)(body).finally(() => (compressions -= 1));
}

/** The headers of an answer as they are sent. */
export function headersOf(headers: Answer['headers']): readonly (readonly [string, string])[] {
  return [
    ...Object.entries(headers).map(([name, value]) => [name, headerText(value)] as const),
    ['Vary', 'Accept-Encoding'],
    // A body may contain untrusted text, so browsers must never treat it as HTML.
    ['X-Content-Type-Options', 'nosniff'],
  ];
}

/** Makes untrusted text safe for use as a header value. */
function headerText(value: string): string {
  return value.replaceAll(/[^ -~]/g, '?');
}

/** Whether an `Accept-Encoding` header allows gzip. Note that `gzip;q=0` forbids it. */
export function takesGzip(accepted = ''): boolean {
  return /(?:^|,)\s*gzip\s*(?:$|,|;(?!\s*q=0(?:\.0*)?\s*(?:$|,)))/i.test(accepted);
}

function stream(body: Observable<string>, response: ServerResponse): void {
  response.flushHeaders();
  const subscription = body.subscribe({
    next: (text) => {
      response.write(text);
      if (response.writableLength > consulHttpLimits.unreadBytesMax) response.destroy();
    },
    error: () => response.destroy(),
    complete: () => response.end(),
  });
  response.once('close', () => subscription.unsubscribe());
}
