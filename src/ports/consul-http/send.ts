/** Writes HTTP responses, either streamed or whole. Can compress a whole body for clients that accept gzip. */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { promisify } from 'node:util';
import { gzip, gzipSync } from 'node:zlib';

import type { Observable } from 'rxjs';

import { unpooled } from '../../system/unpooled.ts';
import { acceptsGzip } from '../ui/accepts-gzip.ts';
import { ReadyBody } from './route-response.ts';
import type { RouteResponse } from './route-response.ts';
import { consulHttpLimits } from './consul-http-limits.ts';

/**
 * Maximum number of concurrent gzip jobs. Beyond this limit, bodies are sent uncompressed. Each job uses 256 KiB of
 * memory while it waits for the thread pool of Node.js.
 */
const compressionsMax = 64;
let compressions = 0;

const gzipBytesMin = 200;

/** A body up to this size takes less time to compress than to pass to the thread pool and back. */
const gzipAtOnceBytesMax = 4_096;

/** Sends a response. To save work, the caller may pass a cached result of {@link headersOf} as `headers`. */
export function send(
  answer: RouteResponse,
  request: IncomingMessage,
  response: ServerResponse,
  headers = headersOf(answer),
): void {
  const { status, body } = answer;
  if (!(body instanceof ReadyBody)) return stream(body, response.writeHead(status, headers));
  const end = (bytes: Buffer, ...more: readonly string[]): void => {
    response.writeHead(status, [...headers, ...more, 'Content-Length', String(bytes.length)]);
    response.end(bytes);
  };
  const isWorthGzip = body.bytes.length > gzipBytesMin && acceptsGzip(request);
  const zipping = isWorthGzip ? (body.zipped ??= compressed(body.bytes)) : undefined;
  if (zipping === undefined) return end(body.bytes);
  return void zipping.then((zipped) => end(zipped, 'Content-Encoding', 'gzip'));
}

function compressed(body: Buffer): Promise<Buffer> | undefined {
  if (body.length <= gzipAtOnceBytesMax) return Promise.resolve(unpooled(gzipSync(body)));
  if (compressions >= compressionsMax) return undefined;
  compressions += 1;
  return promisify(gzip)(body)
    .then(unpooled)
    .finally(() => (compressions -= 1));
}

/** The headers to send, as a flat array of names and values. */
export function headersOf({ headers }: RouteResponse): string[] {
  return [
    // Sanitise the header values, because they may contain untrusted text.
    ...Object.entries(headers).map(([name, value]) => [name, value.replaceAll(/[^ -~]/g, '?')]),
    ['Vary', 'Accept-Encoding'],
    // A body may contain untrusted text, so browsers must never treat it as HTML.
    ['X-Content-Type-Options', 'nosniff'],
  ].flat();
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
