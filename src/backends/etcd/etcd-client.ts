/**
 * Sends requests to etcd's HTTP gateway, which offers etcd's gRPC API as JSON. In that JSON, bytes are base64, and
 * 64-bit integers are strings.
 */

import type { Login } from '../settings/access-options.ts';
import { FullError } from '../transport/connection-error.ts';
import { firstLine, jsonOf } from '../transport/http-responses.ts';
import { HttpServers } from '../transport/http-servers.ts';
import type { BackendResponse } from '../transport/http-responses.ts';
import type { HttpRequest } from '../transport/http-servers.ts';
import { objectOf, jsonOrUndefined } from '../entries/entry-json.ts';
import type { RequestListener } from '../backend.ts';
import type { Credentials, CredentialSource } from '../settings/credentials.ts';
import { FolkmootError } from '../../model/error.ts';

export interface EtcdClientOptions {
  readonly urls: readonly URL[];
  readonly credentials: CredentialSource;
  readonly timeoutMs: number;
}

export interface KeyValue {
  readonly key: string;
  readonly value?: string;
  readonly mod_revision: string;
  readonly lease?: string;
}

export interface WatchEvent {
  readonly type?: 'DELETE';
  readonly kv: KeyValue;
}

/** A message from a watch. etcd omits fields that have their default value. */
export interface WatchResponse {
  readonly header?: { readonly revision?: string };
  readonly events?: readonly WatchEvent[];
  readonly created?: boolean;
  readonly canceled?: boolean;
  readonly cancel_reason?: string;
  readonly compact_revision?: string;
}

/** The gRPC status codes that need special handling. */
const codes = { notFound: 5, unauthenticated: 16 };

/**
 * The gRPC status codes of temporary errors. They mean that etcd is overloaded, has no leader, has lost the request, or
 * has discarded (compacted) the requested revision.
 */
const passing: ReadonlySet<unknown> = new Set([1, 2, 4, 8, 10, 11, 13, 14, 15]);

/**
 * The time that is added to the request timeout for a login. Logins can be slow: etcd hashes passwords slowly, and all
 * clients log in at once after an outage. Timing out and retrying would only add to etcd's load.
 */
const loginMs = 3_000;

/** Maximum number of connections for non-blocking requests. */
const nonBlockingConnectionsMax = 8;

/** The methods with which a connection begins. It does no harm if several members carry them out. */
const openingMethods: ReadonlySet<string> = new Set([
  'auth/authenticate',
  'kv/range',
  'lease/keepalive',
]);

export class EtcdClient {
  readonly #servers: HttpServers;
  readonly #credentials: CredentialSource;
  /** The credentials that `#token` comes from. */
  #used: Credentials | undefined;
  /**
   * The login token, shared by concurrent requests. The client drops the token after a lost connection, because etcd
   * might have lost its data. The old token would then name a revision that etcd has not reached, and etcd would block
   * requests until it reaches that revision.
   */
  #token: Promise<string> | undefined;

  constructor({ urls, credentials, timeoutMs }: EtcdClientOptions) {
    this.#servers = new HttpServers({ urls, credentials, timeoutMs, nonBlockingConnectionsMax });
    this.#credentials = credentials;
  }

  /** The local address of the most recent connection. */
  get localAddress(): string | undefined {
    return this.#servers.localAddress;
  }

  /**
   * Calls a method, such as `kv/range`, and returns the parsed response.
   *
   * @throws FolkmootError `ERR_BACKEND` if etcd refuses the request. Any other error is temporary.
   */
  async ask(method: string, body: object, signal: AbortSignal): Promise<unknown> {
    const response = await this.send(method, body, signal);
    if (faultOf(response) !== undefined) throw refusal(method, response);
    return jsonOf(firstMessage(response.text));
  }

  /** Like `ask`, but returns the raw response, even for a refusal. */
  async send(method: string, body: object, signal: AbortSignal): Promise<BackendResponse> {
    await this.#credentials.current();
    const token = this.#logIn(signal);
    const response = await this.#send(method, body, signal, await token);
    if (token === undefined || !isOldToken(response)) return response;
    if (this.#token === token) this.#token = undefined;
    const again = await this.#send(method, body, signal, await this.#logIn(signal));
    // etcd has rejected the new token too, so a user or role has changed again since the login. Throw a plain `Error`,
    // which the registry treats as a temporary failure.
    if (isOldToken(again)) throw new Error(`${method}: ${reasonIn(again)}`);
    return again;
  }

  /**
   * Yields the messages of a watch until the signal is aborted or the server loses its leader. Watches cannot share an
   * HTTP request, because etcd's gateway stops reading the request body when the response begins.
   *
   * @throws the same errors as `ask`.
   */
  async *watch(watch: object, signal: AbortSignal): AsyncGenerator<WatchResponse> {
    const token = await this.#logIn(signal);
    const body = JSON.stringify({ create_request: watch });
    const request = requestOf('watch', body, { 'Grpc-Metadata-hasleader': 'true' }, token);
    const failure = (response: StatusAndText): Error =>
      isServed(response) && !isOldToken(response)
        ? refusal('watch', response)
        : new Error(`watch: ${reasonIn(response)}`);
    try {
      for await (const text of this.#servers.lines(request, signal, failure)) {
        if (faultOf({ status: 200, text }) !== undefined) throw failure({ status: 200, text });
        yield objectOf(objectOf(jsonOf(text))['result']);
      }
    } finally {
      if (!signal.aborted) this.#token = undefined;
    }
  }

  listen(listener: RequestListener): void {
    this.#servers.listener = listener;
  }

  close(): void {
    this.#servers.close();
  }

  async #send(
    method: string,
    body: object,
    signal: AbortSignal,
    token: string | undefined,
  ): Promise<BackendResponse> {
    const request = requestOf(method, JSON.stringify(body), {}, token);
    const response = await this.#servers.send(request, signal, isServed).catch((error: unknown) => {
      this.#token = undefined;
      throw error;
    });
    if (!isFull(response)) return response;
    throw new FullError(
      `${faultOf(response)?.message}: compact and defragment etcd, and disarm its alarm`,
    );
  }

  #logIn(signal: AbortSignal): Promise<string> | undefined {
    const { latest } = this.#credentials;
    if (latest.login === undefined) return undefined;
    if (this.#token !== undefined && this.#used === latest) return this.#token;
    this.#used = latest;
    const token = this.#authenticate(signal);
    this.#token = token;
    token.catch(() => {
      if (this.#token === token) this.#token = undefined;
    });
    return token;
  }

  async #authenticate(signal: AbortSignal, isRepeat = false): Promise<string> {
    const { latest } = this.#credentials;
    const { user: name, password } = latest.login as Login; // `#logIn` has checked that there is one.
    const method = 'auth/authenticate';
    const request = requestOf(method, JSON.stringify({ name, password }), {}, undefined);
    const response = await this.#servers.send({ ...request, waitMs: loginMs }, signal, isServed);
    // If etcd has authentication turned off, continue without a token, as etcd's own clients do. This lets operators
    // turn authentication on or off without restarting their programs.
    if (response.text.includes('authentication is not enabled')) return '';
    if (response.status < 300) return String(objectOf(jsonOrUndefined(response.text))['token']);
    if (isRepeat || !(await this.#credentials.hasReplaced(latest))) throw refusal(method, response);
    return this.#authenticate(signal, true);
  }
}

function requestOf(
  method: string,
  body: string,
  headers: Readonly<Record<string, string>>,
  token: string | undefined,
): HttpRequest {
  const access = token === undefined || token === '' ? {} : { Authorization: token };
  return {
    method: 'POST',
    path: `/v3/${method}`,
    // Without `Accept`, the gateway of etcd before 3.7.6 can take the name in its own certificate for the caller.
    headers: { Accept: 'application/json', ...headers, ...access },
    body,
    isForAny: openingMethods.has(method),
  };
}

type StatusAndText = Pick<BackendResponse, 'status' | 'text'>;

interface Fault {
  /** The gRPC status code. It is missing if the response came from something other than etcd, such as a proxy. */
  readonly code: unknown;
  readonly message: string;
}

/** Returns the first message (line) of a streaming response, or the whole text of any other response. */
function firstMessage(text: string): string {
  return /^\{"(?:result|error)":.*\}(?=\n)/.exec(text)?.[0] ?? text;
}

/**
 * Returns the error in a response, if there is one. Streaming methods (watches and lease renewals) put the error in a
 * field named `error`, even with HTTP status 200. Before etcd 3.6, that error has `grpc_code` instead of `code`.
 */
function faultOf({ status, text }: StatusAndText): Fault | undefined {
  if (status < 300 && !text.startsWith('{"error"')) return undefined;
  const outer = objectOf(jsonOrUndefined(firstMessage(text)));
  const { code, grpc_code, message, error } = { ...outer, ...objectOf(outer['error']) };
  const reason = [message, error, text].find((each) => typeof each === 'string');
  return { code: grpc_code ?? code, message: firstLine(String(reason)) };
}

function isServed(response: StatusAndText): boolean {
  const fault = faultOf(response);
  if (fault === undefined || isOldToken(response) || isFull(response)) return true;
  const { status } = response;
  return fault.code === undefined ? status < 500 && status !== 429 : !passing.has(fault.code);
}

/**
 * Matches the errors after which the client must log in again. etcd sends these errors after a change to users or
 * roles, or after access control was turned on. The wording depends on etcd's version.
 */
const outdatedLogin = /revision in header is old|revision of auth store is old|user name is empty/;

/** Whether etcd rejected the token. That happens if the token expires, etcd restarts, or a user or role changes. */
function isOldToken(response: StatusAndText): boolean {
  const { code, message = '' } = faultOf(response) ?? {};
  return code === codes.unauthenticated || outdatedLogin.test(message);
}

/** Whether etcd has reached its quota. That holds for all members, but has the status code of an overloaded one. */
function isFull(response: StatusAndText): boolean {
  return faultOf(response)?.message.includes('database space exceeded') === true;
}

/** Whether the response says that the lease does not exist. */
export function isUnknownLease(response: StatusAndText): boolean {
  return faultOf(response)?.code === codes.notFound;
}

function reasonIn(response: StatusAndText): string {
  const { status } = response;
  return `${status < 300 ? '' : status} ${faultOf(response)?.message ?? ''}`.trim();
}

/** Builds the error for a watch that etcd has cancelled. */
export function cancellation({ cancel_reason = '', compact_revision }: WatchResponse): Error {
  if (compact_revision !== undefined) {
    return new Error(`changes up to revision ${compact_revision} were compacted`);
  }
  const isRefused = cancel_reason.includes('permission denied');
  if (isRefused) return refusal('watch', { status: 403, text: cancel_reason });
  return new Error(`etcd ended a watch: ${firstLine(cancel_reason)}`);
}

function remedyOf(response: StatusAndText): string {
  if (reasonIn(response).includes('CommonName')) {
    return "With authentication on, etcd's HTTP gateway takes only client certificates without a CN. Use such a certificate, with a user and a password.";
  }
  if (/auth|permission|user|password/.test(reasonIn(response))) {
    return 'Check the user, the password, and the permissions of its roles.';
  }
  if (response.status === 404 && faultOf(response)?.code === undefined) {
    return "Check the URL, and that etcd's HTTP gateway is on: the configuration file of etcd 3.4 needs 'enable-grpc-gateway: true'. Releases before 3.4 do not work.";
  }
  return 'Check the service definition, and that the server is etcd 3.4 or later.';
}

export function refusal(method: string, response: StatusAndText): FolkmootError {
  const request = `POST /v3/${method}`;
  const reason = reasonIn(response);
  const remedy = remedyOf(response);
  const details = { server: 'etcd', request, reason };
  return new FolkmootError('ERR_BACKEND', `etcd refused ${request}: ${reason}. ${remedy}`, details);
}
