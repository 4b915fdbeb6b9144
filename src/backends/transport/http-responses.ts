/** Reads the responses of Consul and etcd, within a limit on their size. */

import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { gunzipSync } from 'node:zlib';

import { errorCode } from '../../utils/error-message.ts';
import { jsonOrUndefined } from '../entries/entry-json.ts';

/** Maximum size of a response. The largest responses contain all instances of a service, or all service names. */
const bodyBytesMax = 64 * 1024 * 1024;

export interface BackendResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

export async function readAnswer(response: IncomingMessage): Promise<BackendResponse> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > bodyBytesMax) throw new TooLargeError();
    chunks.push(chunk);
  }
  const { statusCode = 0, headers } = response;
  const body = Buffer.concat(chunks);
  const isCompressed = headers['content-encoding'] === 'gzip' && bytes > 0;
  return { status: statusCode, headers, text: (isCompressed ? gunzip(body) : body).toString() };
}

/** Does not use libuv's thread pool, in which a renewal would wait behind the application's work. */
function gunzip(body: Buffer): Buffer {
  try {
    return gunzipSync(body, { maxOutputLength: bodyBytesMax });
  } catch (error) {
    throw errorCode(error) === 'ERR_BUFFER_TOO_LARGE' ? new TooLargeError() : error;
  }
}

export async function* linesOf(response: IncomingMessage): AsyncGenerator<string> {
  /** The chunks of the current, incomplete line. */
  let parts: string[] = [];
  let length = 0;
  response.setEncoding('utf8');
  for await (const chunk of response as AsyncIterable<string>) {
    const [rest = '', ...lines] = chunk.split('\n');
    parts.push(rest);
    length += rest.length;
    for (const line of lines) {
      yield parts.join('');
      parts = [line];
      length = line.length;
    }
    if (length > bodyBytesMax) throw new TooLargeError();
  }
}

export class TooLargeError extends Error {
  constructor() {
    super(`an answer is larger than the limit of ${bodyBytesMax / 1024 / 1024} MiB`);
  }
}

/** Parses a JSON response body. If it is not JSON, throws an error that quotes the body's first line. */
export function jsonOf(text: string): unknown {
  const value = jsonOrUndefined(text);
  if (value === undefined) throw new Error(`an answer is not JSON: ${firstLine(text)}`);
  return value;
}

/** Returns the first line of a response body, for messages. Shortens the line and replaces control characters. */
export function firstLine(text: string): string {
  return (text.trim().slice(0, 300).split('\n')[0] ?? '').replaceAll(/\p{Cc}/gu, ' ').trim();
}
