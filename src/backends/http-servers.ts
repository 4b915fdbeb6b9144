/** Sends HTTP requests to one of several equivalent servers, and switches to the next server after a failure. */

import { request as requestHttp, Agent as HttpAgent } from 'node:http';
import type { IncomingHttpHeaders, IncomingMessage, RequestOptions } from 'node:http';
import { request as requestHttps, Agent as HttpsAgent } from 'node:https';

import type { CheckTls } from '../checks/check-spec.ts';
import { tlsOptions } from '../checks/tls-options.ts';
import { RetryAfter } from '../system/retry-after.ts';
import { parseJson } from './entry-json.ts';

/** Maximum size of a response. The largest responses contain all instances of a service, or all service names. */
const bodyBytesMax = 64 * 1024 * 1024;

/** The default timeout of a request. If a request has a `waitMs`, its timeout is longer by that time. */
export const requestTimeoutMs = 10_000;

/** Time after which the client closes an idle connection. Idle connections count against a server's limit. */
const idleMs = 10_000;

/** The idle time after which TCP keep-alive probes begin. */
const keepAliveMs = 15_000;

export interface HttpServersOptions {
  readonly urls: readonly URL[];
  readonly tls: CheckTls | undefined;
  readonly timeoutMs?: number;
  /** Maximum number of connections for non-blocking requests. Further requests wait for a free connection. */
  readonly promptConnectionsMax: number;
}

export interface HttpRequest {
  readonly method: 'GET' | 'PUT' | 'POST';
  /** The request path, URL-encoded and with a leading slash. It is appended to the path of the server's URL. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | undefined>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** Maximum time that the server may wait before it responds, as in a blocking query. */
  readonly waitMs?: number;
  /** Replaces the default timeout for this request. */
  readonly timeoutMs?: number;
}

export interface ServerAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

export class HttpServers {
  readonly #options: HttpServersOptions;
  /** The connection pools for blocking requests. Other requests use `#prompt`, so that they are not delayed. */
  readonly #waiting = agentsOf(Infinity);
  readonly #prompt: Agents;
  readonly #streams = new Set<IncomingMessage>();
  /** The waits that servers have asked for, keyed as in `#retryAfter`. */
  readonly #waits = new Map<string, RetryAfter>();
  #at = 0;
  /** The local address of the most recent connection. */
  localAddress: string | undefined;
  /** Called when a request was served. Blocking requests do not count, because writes use other connections. */
  answered: (() => void) | undefined;

  constructor(options: HttpServersOptions) {
    this.#options = options;
    this.#prompt = agentsOf(options.promptConnectionsMax);
  }

  /** The URL of the server that currently gets the requests. */
  get url(): URL {
    return this.#options.urls[this.#at] as URL; // The cast is safe: `#at` is always a valid index.
  }

  /** Sends a request. If `isServed` returns false for the response, switches to the next server and throws. */
  async send(
    request: HttpRequest,
    signal: AbortSignal,
    isServed: (answer: ServerAnswer) => boolean,
  ): Promise<ServerAnswer> {
    return this.#orNext(signal, async (url) => {
      const answer = await this.#exchange(url, request, signal, read);
      if (!isServed(answer)) {
        throw new Error(`${url.host} answered ${answer.status}: ${firstLine(answer.text)}`);
      }
      if (this.#agentsOf(request) === this.#prompt) this.answered?.();
      return answer;
    });
  }

  /**
   * Yields the lines of a streaming response until the signal is aborted. The timeout applies to the first line too,
   * because a proxy that buffers responses passes on nothing but the headers.
   *
   * @throws the error that `refused` returns, if the status is 300 or higher.
   */
  async *lines(
    request: HttpRequest,
    signal: AbortSignal,
    refused: (answer: ServerAnswer) => Error,
  ): AsyncGenerator<string> {
    const response = await this.#orNext(signal, async (url) => {
      const begun = { ...request, waitMs: 1 }; // Any `waitMs` above 0 gives the stream its own connection.
      return this.#exchange(url, begun, signal, async (begins) => begins);
    });
    const end = (): void => void response.destroy(signal.reason as Error);
    signal.addEventListener('abort', end);
    this.#streams.add(response);
    const timer = setTimeout(() => {
      response.destroy(new Error('a stream sends no data: a proxy may be buffering it'));
    }, this.#timeoutMsOf(request));
    try {
      signal.throwIfAborted();
      if ((response.statusCode ?? 0) >= 300) throw refused(await read(response));
      for await (const line of linesOf(response)) {
        clearTimeout(timer);
        yield line;
      }
    } finally {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      this.#streams.delete(response);
      response.destroy();
    }
  }

  close(): void {
    for (const { http, https } of [this.#waiting, this.#prompt]) {
      http.destroy();
      https.destroy();
    }
  }

  async #orNext<T>(signal: AbortSignal, ask: (url: URL) => Promise<T>): Promise<T> {
    const { url } = this;
    try {
      return await ask(url);
    } catch (error) {
      // Switch servers only if no other request has switched already. Several requests can fail on one server at the
      // same time. If each of these requests switched, the client would skip working servers.
      const isFailure = !signal.aborted && !(error instanceof TooLargeError);
      if (isFailure && url === this.url) this.#useNext(error as Error);
      throw error;
    }
  }

  #useNext(reason: Error): void {
    const { length } = this.#options.urls;
    this.#at = (this.#at + 1) % length;
    // Close the streams to the previous server, because they could hang unnoticed. Only a request can detect a hang,
    // and the previous server gets no more requests.
    if (length > 1) for (const stream of this.#streams) stream.destroy(reason);
  }

  async #exchange<T>(
    url: URL,
    request: HttpRequest,
    signal: AbortSignal,
    take: Take<T>,
  ): Promise<T> {
    this.#retryAfter(url, request).demandOver(url.host);
    const timeoutMs = this.#timeoutMsOf(request) + (request.waitMs ?? 0);
    // Forward the abort with an event listener. `AbortSignal.any` would leak memory on each request, because `signal`
    // is long-lived.
    const ended = new AbortController();
    const end = (): void => ended.abort(signal.reason);
    signal.throwIfAborted();
    signal.addEventListener('abort', end);
    const timer = setTimeout(() => {
      // The idle connections probably hang too. Each of them would cost another timeout.
      closeIdle(this.#agentsOf(request));
      ended.abort(new Error(`${url.host} did not answer within ${timeoutMs} ms`));
    }, timeoutMs);
    try {
      return await this.#once(url, request, ended.signal, take);
    } catch (error) {
      // If the request was aborted, throw the abort reason instead of the resulting socket error.
      ended.signal.throwIfAborted();
      // The server closed an idle connection just as this request reused it. A retry is safe, because all requests are
      // idempotent.
      if (error instanceof ReusedError) return await this.#once(url, request, ended.signal, take);
      throw error;
    } finally {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
    }
  }

  #timeoutMsOf({ timeoutMs }: HttpRequest): number {
    return timeoutMs ?? this.#options.timeoutMs ?? requestTimeoutMs;
  }

  #agentsOf({ waitMs = 0 }: HttpRequest): Agents {
    return waitMs > 0 ? this.#waiting : this.#prompt;
  }

  /**
   * The wait for one part of a server's API, such as `GET /v1/health`. Each part has its own wait, so that a limit on
   * reads does not stop the renewals, which would make live services expire.
   */
  #retryAfter(url: URL, { method, path }: HttpRequest): RetryAfter {
    const key = `${method} ${url.host}${path.split('/', 3).join('/')}`;
    const wait = this.#waits.get(key) ?? new RetryAfter(() => performance.now());
    this.#waits.set(key, wait);
    return wait;
  }

  #once<T>(url: URL, request: HttpRequest, signal: AbortSignal, take: Take<T>): Promise<T> {
    const { method, body, headers } = request;
    const agents = this.#agentsOf(request);
    const isSecure = url.protocol === 'https:';
    const options: RequestOptions = {
      method,
      signal,
      agent: isSecure ? agents.https : agents.http,
      headers: { ...headers, ...(body !== undefined && { 'Content-Type': 'application/json' }) },
      ...(isSecure && tlsOptions(this.#options.tls, url.hostname)),
    };
    return new Promise((resolve, reject) => {
      const target = targetOf(url, request);
      const sent = isSecure ? requestHttps(target, options) : requestHttp(target, options);
      sent.on('error', (error) => {
        reject(sent.reusedSocket && !signal.aborted ? new ReusedError(error.message) : error);
      });
      sent.on('response', (response) => {
        this.#retryAfter(url, request).note(response);
        this.localAddress = response.socket.localAddress;
        response.socket.setKeepAlive(true, keepAliveMs);
        take(response).then(resolve, reject);
      });
      sent.end(body);
    });
  }
}

type Take<T> = (response: IncomingMessage) => Promise<T>;

interface Agents {
  readonly http: HttpAgent;
  readonly https: HttpsAgent;
}

function agentsOf(maxSockets: number): Agents {
  const options = { keepAlive: true, maxSockets, timeout: idleMs };
  return { http: new HttpAgent(options), https: new HttpsAgent(options) };
}

function closeIdle({ http, https }: Agents): void {
  const pools = [...Object.values(http.freeSockets), ...Object.values(https.freeSockets)];
  for (const socket of pools.flat()) socket?.destroy();
}

/** Thrown if a reused keep-alive connection is lost before the response arrives. */
class ReusedError extends Error {}

function targetOf(url: URL, { path, query = {} }: HttpRequest): URL {
  const target = new URL(url);
  target.username = '';
  target.password = '';
  target.pathname = `${url.pathname.replace(/\/+$/, '')}${path}`;
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined) target.searchParams.set(name, value);
  }
  return target;
}

async function read(response: IncomingMessage): Promise<ServerAnswer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > bodyBytesMax) throw new TooLargeError();
    chunks.push(chunk);
  }
  const { statusCode = 0, headers } = response;
  return { status: statusCode, headers, text: Buffer.concat(chunks).toString() };
}

async function* linesOf(response: IncomingMessage): AsyncGenerator<string> {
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
  const value = parseJson(text);
  if (value === undefined) throw new Error(`an answer is not JSON: ${firstLine(text)}`);
  return value;
}

/** Returns the first line of a response body, for messages. Shortens the line and replaces control characters. */
export function firstLine(text: string): string {
  return (text.trim().slice(0, 300).split('\n')[0] ?? '').replaceAll(/\p{Cc}/gu, ' ').trim();
}
