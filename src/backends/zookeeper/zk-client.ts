/** Keeps a session with a ZooKeeper cluster: over one connection at a time, to the next server when one fails. */

import type { Login } from '../access-options.ts';
import { patienceOf } from '../patience.ts';
import type { CheckTls } from '../../checks/check-spec.ts';
import { ZkConnection } from './zk-connection.ts';
import type { ZkSession } from './zk-connection.ts';

export interface ZkServer {
  readonly host: string;
  readonly port: number;
}

export interface ZkClientOptions {
  readonly servers: readonly ZkServer[];
  readonly tls: CheckTls | undefined;
  readonly login: Login | undefined;
  /** How long the session is to last without a connection. */
  readonly timeoutMs: number;
}

/** How long the end of a session may take. */
const closeMsMax = 1_000;

export class ZkClient {
  readonly #options: ZkClientOptions;
  #session: ZkSession | undefined;
  #connection: ZkConnection | undefined;
  #opening: Promise<ZkConnection> | undefined;
  #at = 0;

  constructor(options: ZkClientOptions) {
    this.#options = options;
  }

  /** How long the session lasts without a connection, as the server has decided. */
  get timeoutMs(): number {
    return this.#session?.timeoutMs ?? this.#options.timeoutMs;
  }

  get isSecured(): boolean {
    return this.#options.login !== undefined;
  }

  /** Returns the connection, which is opened if there is none. */
  async connect(signal: AbortSignal): Promise<ZkConnection> {
    if (this.#connection?.isOpen === true) return this.#connection;
    this.#opening ??= this.#open(signal).finally(() => {
      this.#opening = undefined;
    });
    return this.#opening;
  }

  /** Ends the session, and with it what was written in it. */
  async close(): Promise<void> {
    const connection = this.#connection;
    if (connection?.isOpen !== true) return;
    const timer = setTimeout(() => connection.end(new Error('no answer')), closeMsMax);
    await connection.ask('closeSession').catch(() => undefined);
    clearTimeout(timer);
    connection.end(new Error('closed'));
  }

  async #open(signal: AbortSignal): Promise<ZkConnection> {
    const { servers, timeoutMs, tls, login } = this.#options;
    const server = servers[this.#at] as ZkServer; // `#at` is always within the list, which is not empty.
    const patienceMs = patienceOf(timeoutMs);
    const settings = { ...server, tls, login, timeoutMs, patienceMs };
    try {
      const connection =
        (await ZkConnection.open({ ...settings, session: this.#session }, signal)) ??
        (await ZkConnection.open({ ...settings, session: undefined }, signal));
      if (connection === undefined) throw new Error('the server opens no session');
      this.#session = connection.session;
      this.#connection = connection;
      // A server that has lost its cluster ends its connections.
      connection.ended.catch(() => this.#useNext());
      return connection;
    } catch (error) {
      this.#useNext();
      throw error;
    }
  }

  #useNext(): void {
    this.#at = (this.#at + 1) % this.#options.servers.length;
  }
}
