/** Sends HTTP requests to one of several servers that know the same, and to the next one when that fails. */

import { request as requestHttp, Agent as HttpAgent } from 'node:http';
import type { IncomingHttpHeaders, IncomingMessage, RequestOptions } from 'node:http';
import { request as requestHttps, Agent as HttpsAgent } from 'node:https';

import type { CheckTls } from '../checks/check-spec.ts';
import { tlsOptions } from '../checks/tls-options.ts';
import { parseJson } from './entry-json.ts';

/** Maximum size of an answer: all instances of one service, or the names of all. */
const bodyBytesMax = 64 * 1024 * 1024;

/** How long a request may take by default, in addition to the time that it asks the server to wait. */
const requestTimeoutMs = 10_000;

/** A connection that serves no request is closed after this time, because servers count it against a limit. */
const idleMs = 10_000;

/** When the system asks whether a silent connection still stands. */
const keepAliveMs = 15_000;

export interface HttpServersOptions {
  readonly urls: readonly URL[];
  readonly tls: CheckTls | undefined;
  readonly timeoutMs?: number;
  /** Maximum number of connections for requests that are answered at once. Further ones wait for these. */
  readonly promptConnectionsMax: number;
}

export interface HttpRequest {
  readonly method: 'GET' | 'PUT' | 'POST';
  /** Encoded, with a slash at its start; it is put after the path of the server's URL. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | undefined>>;
  readonly headers?: Readonly<Record<string, string>>;
  /** It is sent as JSON. */
  readonly body?: string;
  /** How long the server may wait before it answers. */
  readonly waitMs?: number;
}

export interface ServerAnswer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly text: string;
}

export class HttpServers {
  readonly #options: HttpServersOptions;
  /** Requests that wait must not keep the others from getting through. */
  readonly #waiting = agentsOf(Infinity);
  readonly #prompt: Agents;
  /** The answers that go on. */
  readonly #streams = new Set<IncomingMessage>();
  #at = 0;
  /** The address of this machine, as the last connection had it. */
  localAddress: string | undefined;

  constructor(options: HttpServersOptions) {
    this.#options = options;
    this.#prompt = agentsOf(options.promptConnectionsMax);
  }

  /** The server that is asked now. */
  get url(): URL {
    return this.#options.urls[this.#at] as URL; // `#at` is always within the list, which is not empty.
  }

  /** Returns the answer, if `isServed` says that the server could serve the request or refuse it. */
  async send(
    request: HttpRequest,
    signal: AbortSignal,
    isServed: (answer: ServerAnswer) => boolean,
  ): Promise<ServerAnswer> {
    return this.#orNext(signal, async (url) => {
      const answer = await this.#exchange(url, request, signal, read);
      if (isServed(answer)) return answer;
      throw new Error(`${url.host} answered ${answer.status}: ${firstLine(answer.text)}`);
    });
  }

  /**
   * Yields the lines of an answer that goes on until the signal is aborted.
   *
   * @throws the error of `refused` for an answer that is no success.
   */
  async *lines(
    request: HttpRequest,
    signal: AbortSignal,
    refused: (answer: ServerAnswer) => Error,
  ): AsyncGenerator<string> {
    const response = await this.#orNext(signal, async (url) => {
      const begun = { ...request, waitMs: 1 }; // It keeps its connection for itself.
      return this.#exchange(url, begun, signal, async (begins) => begins);
    });
    const end = (): void => void response.destroy(signal.reason as Error);
    signal.addEventListener('abort', end);
    this.#streams.add(response);
    try {
      signal.throwIfAborted();
      if ((response.statusCode ?? 0) >= 300) throw refused(await read(response));
      yield* linesOf(response);
    } finally {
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
      // Requests that fail at the same time must not skip a server.
      const isFailure = !signal.aborted && !(error instanceof TooLargeError);
      if (isFailure && url === this.url) this.#useNext(error as Error);
      throw error;
    }
  }

  #useNext(reason: Error): void {
    const { length } = this.#options.urls;
    this.#at = (this.#at + 1) % length;
    // Nothing would notice any more if the former server, which they come from, stands still.
    if (length > 1) for (const stream of this.#streams) stream.destroy(reason);
  }

  async #exchange<T>(
    url: URL,
    request: HttpRequest,
    signal: AbortSignal,
    take: Take<T>,
  ): Promise<T> {
    const timeoutMs = (this.#options.timeoutMs ?? requestTimeoutMs) + (request.waitMs ?? 0);
    // `AbortSignal.any` would leave a trace of each request at the signal, which lasts as long as the connection.
    const ended = new AbortController();
    const end = (): void => ended.abort(signal.reason);
    signal.throwIfAborted();
    signal.addEventListener('abort', end);
    const timer = setTimeout(() => {
      ended.abort(new Error(`${url.host} did not answer within ${timeoutMs} ms`));
    }, timeoutMs);
    try {
      return await this.#once(url, request, ended.signal, take);
    } catch (error) {
      // If the request was aborted, this throws the reason for that instead of the error that followed.
      ended.signal.throwIfAborted();
      // The server had closed an idle connection just then; all requests can be repeated.
      if (error instanceof ReusedError) return await this.#once(url, request, ended.signal, take);
      throw error;
    } finally {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
    }
  }

  #once<T>(url: URL, request: HttpRequest, signal: AbortSignal, take: Take<T>): Promise<T> {
    const { method, body, waitMs = 0, headers } = request;
    const agents = waitMs > 0 ? this.#waiting : this.#prompt;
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

/** A connection that had served before was lost before an answer came. */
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
  /** The line that has not ended yet. */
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

/** Parses an answer. What is no JSON, such as the page of a proxy, throws an error that quotes it. */
export function jsonOf(text: string): unknown {
  const value = parseJson(text);
  if (value === undefined) throw new Error(`an answer is not JSON: ${firstLine(text)}`);
  return value;
}

/** What people can read of an answer. */
export function firstLine(text: string): string {
  return (text.trim().slice(0, 300).split('\n')[0] ?? '').replaceAll(/\p{Cc}/gu, ' ').trim();
}
