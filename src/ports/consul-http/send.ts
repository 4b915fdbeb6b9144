/** Writes responses: compressed if the client accepts it, or line by line as they arise. */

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

/** Sends an answer that was sent before. `headers`: names and values in turn. */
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
    // Texts may have been written by others: no browser may take them for a page.
    ['X-Content-Type-Options', 'nosniff'],
  ];
}

/** The value of a header, which may be text of others. */
function headerText(value: string): string {
  return value.replaceAll(/[^ -~]/g, '?');
}

/** Whether an `Accept-Encoding` allows gzip: it may name it in order to refuse it (`gzip;q=0`). */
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
