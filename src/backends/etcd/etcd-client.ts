/**
 * Sends requests to etcd's HTTP API, which has each method of its gRPC API: bytes are base64, and integers of 64 bits
 * are texts.
 */

import type { Login } from '../access-options.ts';
import { firstLine, HttpServers, jsonOf } from '../http-servers.ts';
import type { ServerAnswer, HttpRequest } from '../http-servers.ts';
import { objectOf, parseJson } from '../entry-json.ts';
import type { CheckTls } from '../../checks/check-spec.ts';
import { FolkmootError } from '../../model/error.ts';

export interface EtcdClientOptions {
  readonly urls: readonly URL[];
  readonly tls: CheckTls | undefined;
  readonly login: Login | undefined;
  /** How long a request may take. */
  readonly timeoutMs: number;
}

export interface KeyValue {
  readonly key: string;
  readonly value?: string;
  readonly mod_revision: string;
  readonly lease?: string;
}

/** What a watch reports. Fields with their default are left out. */
export interface WatchAnswer {
  readonly events?: readonly { readonly type?: 'DELETE'; readonly kv: KeyValue }[];
  readonly created?: boolean;
  readonly canceled?: boolean;
  readonly cancel_reason?: string;
  readonly compact_revision?: string;
}

/** gRPC's codes, as far as they matter here. */
const codes = { notFound: 5, unauthenticated: 16 };

/** Codes of errors that may pass: etcd is overloaded, or has no leader, has lost the request, or has compacted a revision. */
const passing: ReadonlySet<unknown> = new Set([1, 2, 4, 8, 10, 11, 13, 14, 15]);

/**
 * The extra time for a login. etcd hashes each password slowly, and after an outage all clients log in at once:
 * one that gives up and asks again only adds to the queue.
 */
const loginMs = 3_000;

/** Connections for requests that are answered at once. */
const promptConnectionsMax = 8;

export class EtcdClient {
  readonly #servers: HttpServers;
  readonly #login: Login | undefined;
  /**
   * Requests that begin at the same time log in once. It is forgotten with each loss of the connection: a cluster
   * that comes back without its data answers to an old one only when it has written as much as it had then.
   */
  #token: Promise<string> | undefined;

  constructor({ urls, tls, login, timeoutMs }: EtcdClientOptions) {
    this.#servers = new HttpServers({ urls, tls, timeoutMs, promptConnectionsMax });
    this.#login = login;
  }

  /** The address of this machine, as the last connection had it. */
  get localAddress(): string | undefined {
    return this.#servers.localAddress;
  }

  /**
   * Calls a method, such as `kv/range`, and returns its answer.
   *
   * @throws FolkmootError `ERR_BACKEND` if etcd refuses the request; any other error means that it cannot serve now.
   */
  async ask(method: string, body: object, signal: AbortSignal): Promise<unknown> {
    const answer = await this.send(method, body, signal);
    if (faultOf(answer) !== undefined) throw refusal(method, answer);
    return jsonOf(firstMessage(answer.text));
  }

  /** As `ask`, but returns refusals as well. */
  async send(method: string, body: object, signal: AbortSignal): Promise<ServerAnswer> {
    const token = this.#login === undefined ? undefined : this.#logIn(signal);
    const answer = await this.#send(method, body, signal, await token).catch((error: unknown) => {
      this.#token = undefined;
      throw error;
    });
    if (token === undefined || !isOldToken(answer)) return answer;
    if (this.#token === token) this.#token = undefined;
    const again = await this.#send(method, body, signal, await this.#logIn(signal));
    // Users have changed once more, which is no refusal.
    if (isOldToken(again)) throw new Error(`${method}: ${reasonIn(again)}`);
    return again;
  }

  /**
   * Yields what a watch reports, until the signal is aborted. It ends if the server loses its leader. Each watch needs
   * a request of its own: Go's HTTP server drops the rest of a body once it has begun to answer.
   *
   * @throws as `ask`.
   */
  async *watch(watch: object, signal: AbortSignal): AsyncGenerator<WatchAnswer> {
    const token = this.#login === undefined ? undefined : await this.#logIn(signal);
    const body = JSON.stringify({ create_request: watch });
    const request = requestOf('watch', body, { 'Grpc-Metadata-hasleader': 'true' }, token);
    const failure = (answer: Answer): Error =>
      isServed(answer) && !isOldToken(answer)
        ? refusal('watch', answer)
        : new Error(`watch: ${reasonIn(answer)}`);
    try {
      for await (const text of this.#servers.lines(request, signal, failure)) {
        if (faultOf({ status: 200, text }) !== undefined) throw failure({ status: 200, text });
        yield objectOf(objectOf(jsonOf(text))['result']);
      }
    } finally {
      if (!signal.aborted) this.#token = undefined;
    }
  }

  close(): void {
    this.#servers.close();
  }

  #send(
    method: string,
    body: object,
    signal: AbortSignal,
    token: string | undefined,
  ): Promise<ServerAnswer> {
    return this.#servers.send(requestOf(method, JSON.stringify(body), {}, token), signal, isServed);
  }

  #logIn(signal: AbortSignal): Promise<string> {
    if (this.#token !== undefined) return this.#token;
    const token = this.#authenticate(signal);
    this.#token = token;
    token.catch(() => {
      if (this.#token === token) this.#token = undefined;
    });
    return token;
  }

  async #authenticate(signal: AbortSignal): Promise<string> {
    const { user: name, password } = this.#login as Login; // Only called with one.
    const method = 'auth/authenticate';
    const request = requestOf(method, JSON.stringify({ name, password }), {}, undefined);
    const answer = await this.#servers.send({ ...request, waitMs: loginMs }, signal, isServed);
    // As etcd's own clients, so that access control can be turned on and off while programs run.
    if (answer.text.includes('authentication is not enabled')) return '';
    if (answer.status >= 300) throw refusal(method, answer);
    return String(objectOf(parseJson(answer.text))['token']);
  }
}

function requestOf(
  method: string,
  body: string,
  headers: Readonly<Record<string, string>>,
  token: string | undefined,
): HttpRequest {
  const access = token === undefined || token === '' ? {} : { Authorization: token };
  return { method: 'POST', path: `/v3/${method}`, headers: { ...headers, ...access }, body };
}

type Answer = Pick<ServerAnswer, 'status' | 'text'>;

interface Fault {
  /** gRPC's code; none if something else than etcd has answered. */
  readonly code: unknown;
  readonly message: string;
}

/** A stream has one message in each line. */
function firstMessage(text: string): string {
  return /^\{"(?:result|error)":.*\}(?=\n)/.exec(text)?.[0] ?? text;
}

/**
 * The error in an answer, if it is one. That of a stream, as watches and renewals are, is nested and may come with
 * status 200; its code is `grpc_code` before etcd 3.6.
 */
function faultOf({ status, text }: Answer): Fault | undefined {
  if (status < 300 && !text.startsWith('{"error"')) return undefined;
  const outer = objectOf(parseJson(firstMessage(text)));
  const { code, grpc_code, message, error } = { ...outer, ...objectOf(outer['error']) };
  const said = [message, error, text].find((each) => typeof each === 'string');
  return { code: grpc_code ?? code, message: firstLine(String(said)) };
}

function isServed(answer: Answer): boolean {
  const fault = faultOf(answer);
  if (fault === undefined || isOldToken(answer)) return true;
  const { status } = answer;
  return fault.code === undefined ? status < 500 && status !== 429 : !passing.has(fault.code);
}

/** What etcd says when users or roles have changed, in older and newer releases, or access control was turned on. */
const outdatedLogin = /revision in header is old|revision of auth store is old|user name is empty/;

/** Tokens end after a while, with the server that gave them, and when users or roles change. */
function isOldToken(answer: Answer): boolean {
  const { code, message = '' } = faultOf(answer) ?? {};
  return code === codes.unauthenticated || outdatedLogin.test(message);
}

/** Whether the lease that was named is gone. */
export function isUnknownLease(answer: Answer): boolean {
  return faultOf(answer)?.code === codes.notFound;
}

function reasonIn(answer: Answer): string {
  const { status } = answer;
  return `${status < 300 ? '' : status} ${faultOf(answer)?.message ?? ''}`.trim();
}

/** The error of a watch that etcd has ended. */
export function cancellation({ cancel_reason = '', compact_revision }: WatchAnswer): Error {
  if (compact_revision !== undefined) {
    return new Error(`changes up to revision ${compact_revision} were compacted`);
  }
  const isRefused = cancel_reason.includes('permission denied');
  if (isRefused) return refusal('watch', { status: 403, text: cancel_reason });
  return new Error(`etcd ended a watch: ${firstLine(cancel_reason)}`);
}

export function refusal(method: string, answer: Answer): FolkmootError {
  const request = `POST /v3/${method}`;
  const reason = reasonIn(answer);
  const remedy = /auth|permission|user|password/.test(reason)
    ? 'Check the user, the password, and the permissions of its roles.'
    : 'Check the service, and that this is etcd 3.4 or later.';
  const details = { server: 'etcd', request, reason };
  return new FolkmootError('ERR_BACKEND', `etcd refused ${request}: ${reason}. ${remedy}`, details);
}
