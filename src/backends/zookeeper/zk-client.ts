/**
 * Keeps a session with a ZooKeeper cluster. The client uses one connection at a time, and moves to the next server when
 * that connection fails.
 */

import { isDeepStrictEqual } from 'node:util';

import type { Login } from '../settings/access-options.ts';
import type { RequestListener } from '../backend.ts';
import type { CredentialSource } from '../settings/credentials.ts';
import { firstAnswer } from '../transport/first-answer.ts';
import { within } from '../../system/time/within.ts';
import { ZkConnection } from './zk-connection.ts';
import type { ZkSession } from './zk-connection.ts';

export interface ZkServer {
  readonly host: string;
  readonly port: number;
}

export interface ZkClientOptions {
  readonly servers: readonly ZkServer[];
  readonly credentials: CredentialSource;
  /** The login that the one in `credentials` has replaced. */
  readonly previous?: Login | undefined;
  /** The session timeout to ask the server for. */
  readonly timeoutMs: number;
}

/** Maximum time to wait for the server to close the session. */
const closeMsMax = 1_000;

export class ZkClient {
  readonly #options: ZkClientOptions;
  #session: ZkSession | undefined;
  #connection: ZkConnection | undefined;
  #opening: Promise<ZkConnection> | undefined;
  #server: ZkServer;
  #logins: readonly Login[];
  listener: RequestListener | undefined;

  constructor(options: ZkClientOptions) {
    this.#options = options;
    this.#server = options.servers[0] as ZkServer; // The list is never empty.
    this.#logins = [options.credentials.latest.login, options.previous].flatMap(
      (login) => login ?? [],
    );
  }

  /** The session timeout that the server has granted. */
  get timeoutMs(): number {
    return this.#session?.timeoutMs ?? this.#options.timeoutMs;
  }

  /** The current login, if any, and then the previous one, to which znodes may still belong. */
  get logins(): readonly Login[] {
    return this.#logins;
  }

  /** Takes up new credentials. A connection cannot drop a login, so a new login resumes the session on a new one. */
  async refresh(): Promise<void> {
    const { login } = await this.#options.credentials.current();
    const [current] = this.#logins;
    if (login === undefined || current === undefined || isDeepStrictEqual(login, current)) return;
    if (this.#opening !== undefined) return;
    const connection = this.#connection;
    this.#logins = [login, current];
    this.#connection = undefined;
    connection?.end(new Error('the login has changed'));
  }

  /** Returns the current connection, or opens a new one. */
  async connect(signal: AbortSignal): Promise<ZkConnection> {
    if (this.#connection?.isOpen === true) return this.#connection;
    this.#opening ??= this.#open(signal).finally(() => {
      this.#opening = undefined;
    });
    return this.#opening;
  }

  /** Closes the session, which deletes its ephemeral znodes. */
  async close(): Promise<void> {
    const connection = this.#connection;
    if (connection?.isOpen !== true) return;
    // An error is ignored, because the session expires by itself anyway.
    await within(closeMsMax, connection.ask('closeSession')).catch(() => undefined);
    connection.end(new Error('closed'));
  }

  async #open(signal: AbortSignal): Promise<ZkConnection> {
    // A session lives on one server at a time, so an attempt that is given up could take it from the winner.
    const servers = this.#session === undefined ? this.#options.servers : [this.#server];
    try {
      const [server, connection] = await firstAnswer(servers, this.#server, signal, (at, ended) =>
        this.#openAt(at, ended).catch((error: unknown) => {
          if (!ended.aborted) this.listener?.failed(error);
          throw error;
        }),
      );
      this.#server = server;
      this.#session = connection.session;
      this.#connection = connection;
      connection.answered = () => this.listener?.answered();
      // When the connection is lost, switch to the next server, because this server may have lost its quorum.
      connection.ended.catch(() => this.#connection === connection && this.#useNext());
      return connection;
    } catch (error) {
      this.#useNext();
      throw error;
    }
  }

  async #openAt(server: ZkServer, signal: AbortSignal): Promise<ZkConnection> {
    const { timeoutMs, credentials } = this.#options;
    const settings = { ...server, tls: credentials.latest.tls, logins: this.#logins, timeoutMs };
    const connection =
      (await ZkConnection.open({ ...settings, session: this.#session }, signal)) ??
      (await ZkConnection.open({ ...settings, session: undefined }, signal));
    if (connection === undefined) throw new Error('the server refused a new session');
    return connection;
  }

  #useNext(): void {
    const { servers } = this.#options;
    this.#server = servers[(servers.indexOf(this.#server) + 1) % servers.length] ?? this.#server;
  }
}
