/** Sends requests to Consul's HTTP API. */

import { firstLine, HttpServers, jsonOf } from '../http-servers.ts';
import type { ServerAnswer } from '../http-servers.ts';
import type { CheckTls } from '../../checks/check-spec.ts';
import { FolkmootError } from '../../model/error.ts';
import { isRoutable } from './consul-ids.ts';

export interface ConsulClientOptions {
  readonly urls: readonly URL[];
  readonly token: string | undefined;
  readonly tls: CheckTls | undefined;
}

export interface ConsulRequest {
  readonly method?: 'GET' | 'PUT';
  /** Each part is encoded, but has to be routable all the same. */
  readonly path: readonly string[];
  readonly query?: Readonly<Record<string, string | undefined>>;
  readonly body?: object;
  /** How long Consul may wait before it answers. */
  readonly waitMs?: number;
}

export interface ConsulAnswer {
  readonly status: number;
  /** `X-Consul-Index`; 0 if there is none. */
  readonly index: number;
  readonly text: string;
}

/** All processes of a machine share the 200 connections that Consul accepts from one address. */
const promptConnectionsMax = 4;

export class ConsulClient {
  readonly #token: string | undefined;
  readonly #servers: HttpServers;

  constructor({ urls, token, tls }: ConsulClientOptions) {
    this.#token = token;
    this.#servers = new HttpServers({ urls, tls, promptConnectionsMax });
  }

  /** The address of this machine, as the last connection had it. */
  get localAddress(): string | undefined {
    return this.#servers.localAddress;
  }

  /**
   * Returns the answer if its status is 2xx.
   *
   * @throws FolkmootError `ERR_BACKEND` if Consul refuses the request (4xx); any other error means that the agent
   *   cannot serve now.
   */
  async ask(request: ConsulRequest, signal: AbortSignal): Promise<ConsulAnswer> {
    const answer = await this.send(request, signal);
    if (answer.status < 300) return answer;
    throw refusal(request, answer);
  }

  /**
   * Returns any answer except that the agent cannot serve now: too many requests or connections (429), and no
   * leader, or none that answers (500 and above).
   */
  async send(request: ConsulRequest, signal: AbortSignal): Promise<ConsulAnswer> {
    const { method = 'GET', path, query, body, waitMs } = request;
    const sent = {
      method,
      path: `/v1/${path.map(encodeURIComponent).join('/')}`,
      headers: this.#headers(this.#servers.url),
      ...(query !== undefined && { query }),
      ...(body !== undefined && { body: JSON.stringify(body) }),
      ...(waitMs !== undefined && { waitMs }),
    };
    const { status, headers, text } = await this.#servers.send(sent, signal, isServed);
    const index = Number(headers['x-consul-index'] ?? 0);
    return { status, index: Number.isSafeInteger(index) && index > 0 ? index : 0, text };
  }

  /** As `ask`, for a request about a service or check. Returns whether Consul knows that. */
  async askIfKnown(request: ConsulRequest, signal: AbortSignal): Promise<boolean> {
    const answer = await this.send(request, signal);
    if (answer.status >= 300 && !isUnknown(answer)) throw refusal(request, answer);
    return answer.status < 300;
  }

  /** As `ask`, but returns the parsed body. */
  async read(request: ConsulRequest, signal: AbortSignal): Promise<unknown> {
    return jsonOf((await this.ask(request, signal)).text);
  }

  close(): void {
    this.#servers.close();
  }

  #headers({ username, password }: URL): Record<string, string> {
    const user = `${decodeURIComponent(username)}:${decodeURIComponent(password)}`;
    return {
      ...(this.#token !== undefined && { 'X-Consul-Token': this.#token }),
      ...(user !== ':' && { Authorization: `Basic ${Buffer.from(user).toString('base64')}` }),
    };
  }
}

function isServed(answer: ServerAnswer): boolean {
  return answer.status !== 429 && (answer.status < 500 || isUnknown(answer));
}

/**
 * Whether the agent does not know the service or check that was named. Later releases say so with 404, Consul 1.8
 * with 500.
 */
function isUnknown({ status, text }: Pick<ConsulAnswer, 'status' | 'text'>): boolean {
  return status === 404 || (status === 500 && unknown.test(text));
}

const unknown = /(?:^|: )Unknown (?:service|check)|does not have associated TTL/;

export function refusal(
  { method = 'GET', path }: ConsulRequest,
  { status, text }: ConsulAnswer,
  remedy = remedyOf(status),
): FolkmootError {
  const request = `${method} /v1/${path.join('/')}`;
  const reason = `${status} ${firstLine(text)}`.trim();
  const details = { server: 'Consul', request, reason };
  return new FolkmootError(
    'ERR_BACKEND',
    `Consul refused ${request}: ${reason}. ${remedy}`,
    details,
  );
}

function remedyOf(status: number): string {
  if (status === 401 || status === 403) return 'Check the token and its policies.';
  if (status < 400) return "Check the URL, and that no name has '//' or a slash at its start.";
  return 'Check the service, and that this is the HTTP API of Consul.';
}

/** @throws FolkmootError `ERR_BACKEND` for a service that Consul would register, but show to no reader. */
export function demandRoutable(service: string): void {
  if (isRoutable(service)) return;
  const reason = `Consul cannot be asked for a service named ${JSON.stringify(service)}`;
  const remedy = "Give a name without '//', a slash at its start, and '.' or '..' as a segment.";
  const details = { server: 'Consul', request: 'register', reason };
  throw new FolkmootError('ERR_BACKEND', `${reason}. ${remedy}`, details);
}
