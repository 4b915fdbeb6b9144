/** The responses of Consul's HTTP API. */

import type { Observable } from 'rxjs';

type Headers = Readonly<Record<string, string>>;

/** A body as the bytes that are sent, for answers that are sent more than once. */
export class ReadyBody {
  readonly bytes: Buffer;
  /** Compressed when the first client asks for that. */
  zipped: Promise<Buffer> | undefined;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }
}

export class Answer {
  readonly status: number;
  /** The complete body, or one that is sent as it arises, until the client disconnects. */
  readonly body: string | ReadyBody | Observable<string>;
  readonly headers: Headers;
  /** Called when the response has been sent, or the client has disconnected. */
  readonly sent: () => void;

  constructor(
    status: number,
    body: Answer['body'],
    headers: Headers = {},
    sent = (): void => undefined,
  ) {
    this.status = status;
    this.body = body;
    this.headers = headers;
    this.sent = sent;
  }

  with(headers: Headers): Answer {
    return new Answer(this.status, this.body, { ...this.headers, ...headers }, this.sent);
  }
}

/**
 * A value as JSON, readable for people if they ask for it with `?pretty`. `undefined` has no body; a
 * {@link ReadyBody} is JSON already.
 */
export function json(query: URLSearchParams, value: unknown, status = 200): Answer {
  if (value === undefined) return new Answer(status, '');
  const body =
    value instanceof ReadyBody
      ? value
      : JSON.stringify(value, undefined, query.has('pretty') ? 4 : undefined);
  return new Answer(status, body, { 'Content-Type': 'application/json' });
}

export function text(status: number, body: string): Answer {
  return new Answer(status, body, { 'Content-Type': 'text/plain; charset=utf-8' });
}

/** The answer to a method that an end point does not have, and to `OPTIONS`. */
export function wrongMethod(method: string, allowed: string): Answer {
  const answer =
    method === 'OPTIONS' ? new Answer(200, '') : text(405, `method ${method} not allowed`);
  return answer.with({ Allow: `OPTIONS,${allowed}` });
}
