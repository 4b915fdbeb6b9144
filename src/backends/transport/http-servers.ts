/** Sends HTTP requests to one of several equivalent servers, and switches to the next server after a failure. */

import { request as requestHttp, Agent as HttpAgent } from 'node:http';
import type { IncomingMessage, RequestOptions } from 'node:http';
import { request as requestHttps } from 'node:https';
import { setTimeout as pause } from 'node:timers/promises';

import { trustOptions } from '../../checks/tls-options.ts';
import { backOffMs } from '../../utils/back-off.ts';
import { answerTimeout } from '../../system/time/answer-timeout.ts';
import { RetryAfter } from '../../system/requests/retry-after.ts';
import type { RequestListener } from '../backend.ts';
import { RateLimitError } from './connection-error.ts';
import type { CredentialSource } from '../settings/credentials.ts';
import { firstAnswer } from './first-answer.ts';
import { firstLine, linesOf, readAnswer, TooLargeError } from './http-responses.ts';
import type { BackendResponse } from './http-responses.ts';
import { TlsAgent } from './tls-agent.ts';

/** The default timeout of a request. If a request has a `waitMs`, its timeout is longer by that time. */
export const requestTimeoutMs = 10_000;

/** Time after which the client closes an idle connection. Idle connections count against a server's limit. */
const idleMs = 10_000;

/** The idle time after which TCP keep-alive probes begin. */
const keepAliveMs = 15_000;

/** The delays before a request that has met a rate limit is repeated. */
const limitedBackOff = { firstMs: 100, maxMs: 2_000 };

/** How long a rate limit is remembered. Only another burst can show that it is gone, and that may harm other programs. */
export const limitMemoryMs = 3_600_000;

export interface HttpServersOptions {
  readonly urls: readonly URL[];
  readonly credentials: CredentialSource;
  /** Returns the headers that every request to this server has. */
  headersOf?(url: URL): Readonly<Record<string, string>>;
  readonly timeoutMs?: number;
  /** Maximum number of connections for non-blocking requests. Further requests wait for a free connection. */
  readonly nonBlockingConnectionsMax: number;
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
  /** Whether the request may go to several servers at once, while the client looks for one that answers. */
  readonly isForAny?: boolean;
  /** Whether the caller can do without an answer, so that a failure is no reason to switch servers. */
  readonly isOptional?: boolean;
}

export class HttpServers {
  readonly #options: HttpServersOptions;
  /** The connection pools for blocking requests. Other requests use `#nonBlocking`, so that they are not delayed. */
  readonly #waiting = agentsOf(Infinity);
  readonly #nonBlocking: Agents;
  readonly #streams = new Set<IncomingMessage>();
  /** The waits that servers have asked for, keyed as in `#retryAfter`. */
  readonly #waits = new Map<string, RetryAfter>();
  /** The server that currently gets the requests. */
  #url: URL;
  #hasAnswered = false;
  /** When a request last got through after a rate limit had delayed it. */
  #gotThroughAt = -Infinity;
  #refusedAt = -Infinity;
  /** The local address of the most recent connection. */
  localAddress: string | undefined;
  listener: RequestListener | undefined;

  constructor(options: HttpServersOptions) {
    this.#options = options;
    this.#url = options.urls[0] as URL; // The list is never empty.
    this.#nonBlocking = agentsOf(options.nonBlockingConnectionsMax);
  }

  /** Whether a rate limit has refused a request within `limitMemoryMs`. */
  get isRateLimited(): boolean {
    return performance.now() - this.#refusedAt < limitMemoryMs;
  }

  /** Sends a request. If `isServed` returns false for the response, switches to the next server and throws. */
  async send(
    request: HttpRequest,
    signal: AbortSignal,
    isServed: (answer: BackendResponse) => boolean,
  ): Promise<BackendResponse> {
    const answer = await this.#ask(request, signal, async (response, url) => {
      const read = await readAnswer(response);
      if (!isServed(read)) throw unserved(url, read);
      return read;
    });
    // Blocking requests do not count, because writes use other connections.
    if (this.#agentsOf(request) === this.#nonBlocking) this.listener?.answered();
    return answer;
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
    refused: (answer: BackendResponse) => Error,
  ): AsyncGenerator<string> {
    const begun = { ...request, waitMs: 1 }; // Any `waitMs` above 0 gives the stream its own connection.
    const response = await this.#ask(begun, signal, async (begins, url) => {
      if (begins.statusCode === 429) throw unserved(url, await readAnswer(begins));
      return begins;
    });
    const end = (): void => void response.destroy(signal.reason as Error);
    signal.addEventListener('abort', end);
    this.#streams.add(response);
    const cancelTimeout = answerTimeout(this.#timeoutMsOf(request), () => {
      response.destroy(new Error('a stream sends no data: a proxy may be buffering it'));
    });
    try {
      signal.throwIfAborted();
      if ((response.statusCode ?? 0) >= 300) throw refused(await readAnswer(response));
      for await (const line of linesOf(response)) {
        cancelTimeout();
        yield line;
      }
    } finally {
      cancelTimeout();
      signal.removeEventListener('abort', end);
      this.#streams.delete(response);
      response.destroy();
    }
  }

  close(): void {
    for (const { http, https } of [this.#waiting, this.#nonBlocking]) {
      http.destroy();
      https.destroy();
    }
  }

  async #ask<T>(request: HttpRequest, signal: AbortSignal, take: Take<T>): Promise<T> {
    const { urls } = this.#options;
    const url = this.#url;
    const ask = (at: URL, ended: AbortSignal): Promise<T> =>
      this.#withinLimit(at, request, ended, take);
    const isSearch = request.isForAny === true && !this.#hasAnswered;
    // Switch servers only if no other request has switched already. Several requests can fail on one server at the
    // same time. If each of these requests switched, the client would skip working servers.
    try {
      if (!isSearch) return await ask(url, signal);
      const [found, answer] = await firstAnswer(urls, url, signal, ask);
      if (!this.#hasAnswered) this.#use(found, new Error(`${url.host} did not answer`));
      this.#hasAnswered = true;
      return answer;
    } catch (error) {
      const isServerBad = request.isOptional !== true && !(error instanceof TooLargeError);
      if (!signal.aborted && isServerBad && url === this.#url) {
        this.#use(urls[(urls.indexOf(url) + 1) % urls.length] ?? url, error as Error);
        this.#hasAnswered = false;
      }
      throw error;
    }
  }

  #use(url: URL, reason: Error): void {
    // Close the streams to the previous server, because they could hang unnoticed. Only a request can detect a hang,
    // and the previous server gets no more requests.
    if (url !== this.#url) for (const stream of this.#streams) stream.destroy(reason);
    this.#url = url;
  }

  /** Repeats a request that meets a rate limit. Gives up when no repeated request has got through for a while. */
  async #withinLimit<T>(
    url: URL,
    request: HttpRequest,
    signal: AbortSignal,
    take: Take<T>,
  ): Promise<T> {
    // Another server may have no limit, and a start must have time left for it.
    const retryForMs = this.#timeoutMsOf(request) / (this.#options.urls.length > 1 ? 4 : 1);
    let limitedAt: number | undefined;
    for (let failures = 1; ; failures += 1) {
      try {
        const answer = await this.#exchange(url, request, signal, take);
        if (limitedAt !== undefined) this.#gotThroughAt = performance.now();
        return answer;
      } catch (error) {
        if (!signal.aborted) this.listener?.failed(error);
        if (!(error instanceof RateLimitError)) throw error;
        this.#refusedAt = performance.now();
        limitedAt ??= this.#refusedAt;
        const endsAt = Math.max(limitedAt, this.#gotThroughAt) + retryForMs;
        const { leftMs } = this.#retryAfter(url, request);
        if (performance.now() + leftMs > endsAt) throw error;
        await pause(leftMs + backOffMs(failures, limitedBackOff, Math.random), undefined, {
          signal,
        });
      }
    }
  }

  async #exchange<T>(
    url: URL,
    request: HttpRequest,
    signal: AbortSignal,
    take: Take<T>,
  ): Promise<T> {
    this.#retryAfter(url, request).assertOver(url.host, RateLimitError);
    const timeoutMs = this.#timeoutMsOf(request) + (request.waitMs ?? 0);
    // Forward the abort with an event listener. `AbortSignal.any` would leak memory on each request, because `signal`
    // is long-lived.
    const ended = new AbortController();
    const end = (): void => ended.abort(signal.reason);
    signal.throwIfAborted();
    signal.addEventListener('abort', end);
    const cancelTimeout = answerTimeout(timeoutMs, () => {
      // The idle connections probably hang too. Each of them would cost another timeout.
      closeIdle(this.#agentsOf(request));
      ended.abort(new Error(`${url.host} did not answer within ${timeoutMs} ms`));
    });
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
      cancelTimeout();
      signal.removeEventListener('abort', end);
    }
  }

  #timeoutMsOf({ timeoutMs }: HttpRequest): number {
    return timeoutMs ?? this.#options.timeoutMs ?? requestTimeoutMs;
  }

  #agentsOf({ waitMs = 0 }: HttpRequest): Agents {
    return waitMs > 0 ? this.#waiting : this.#nonBlocking;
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
    const { tls } = this.#options.credentials.latest;
    const options: RequestOptions = {
      method,
      signal,
      agent: isSecure ? agents.https : agents.http,
      headers: {
        ...this.#options.headersOf?.(url),
        ...headers,
        ...(body !== undefined && { 'Content-Type': 'application/json' }),
      },
      ...(isSecure && { ...trustOptions(tls), servername: tls?.servername ?? url.hostname }),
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
        take(response, url).then(resolve, reject);
      });
      sent.end(body);
    });
  }
}

type Take<T> = (response: IncomingMessage, url: URL) => Promise<T>;

function unserved({ host }: URL, { status, text }: BackendResponse): Error {
  const message = `${host} answered ${status}: ${firstLine(text)}`;
  return status === 429 ? new RateLimitError(message) : new Error(message);
}

interface Agents {
  readonly http: HttpAgent;
  readonly https: TlsAgent;
}

function agentsOf(maxSockets: number): Agents {
  const options = { keepAlive: true, maxSockets, timeout: idleMs };
  return { http: new HttpAgent(options), https: new TlsAgent(options) };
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
