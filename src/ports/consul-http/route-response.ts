/** The responses of Consul's HTTP API. */

import type { Observable } from 'rxjs';

import { unpooled } from '../../system/unpooled.ts';

type Headers = Readonly<Record<string, string>>;

/** An encoded response body that can be sent more than once. */
export class ReadyBody {
  readonly bytes: Buffer;
  /** The gzipped body. It is created for the first client that accepts gzip. */
  zipped: Promise<Buffer> | undefined;

  constructor(content: Buffer | string) {
    this.bytes = unpooled(content);
  }
}

export class RouteResponse {
  readonly status: number;
  /** The complete body, or an observable that is streamed until the client disconnects. */
  readonly body: ReadyBody | Observable<string>;
  readonly headers: Headers;
  /** Called when the response has been sent, or the client has disconnected. */
  readonly sent: () => void;

  constructor(
    status: number,
    body: string | RouteResponse['body'],
    headers: Headers = {},
    sent = (): void => undefined,
  ) {
    this.status = status;
    this.body = typeof body === 'string' ? new ReadyBody(body) : body;
    this.headers = headers;
    this.sent = sent;
  }

  with(headers: Headers): RouteResponse {
    return new RouteResponse(this.status, this.body, { ...this.headers, ...headers }, this.sent);
  }
}

/**
 * Creates a JSON response, which is indented if the query has `?pretty`. The value `undefined` gives an empty body. A
 * {@link ReadyBody} is sent unchanged.
 */
export function json(query: URLSearchParams, value: unknown, status = 200): RouteResponse {
  if (value === undefined) return new RouteResponse(status, '');
  const body =
    value instanceof ReadyBody
      ? value
      : JSON.stringify(value, undefined, query.has('pretty') ? 4 : undefined);
  return new RouteResponse(status, body, { 'Content-Type': 'application/json' });
}

export function text(status: number, body: string): RouteResponse {
  return new RouteResponse(status, body, { 'Content-Type': 'text/plain; charset=utf-8' });
}

/** The response to `OPTIONS`, and to a method that the endpoint does not support. */
export function wrongMethod(method: string, allowed: string): RouteResponse {
  const answer =
    method === 'OPTIONS' ? new RouteResponse(200, '') : text(405, `method ${method} not allowed`);
  return answer.with({ Allow: `OPTIONS,${allowed}` });
}
