/**
 * Keeps a session with a ZooKeeper cluster. The client uses one connection at a time, and moves to the next server when
 * that connection fails.
 */

import type { Login } from '../access-options.ts';
import type { CheckTls } from '../../checks/check-spec.ts';
import { within } from '../../system/within.ts';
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
  #at = 0;
  /** Called for each reply, on whichever connection. */
  answered: (() => void) | undefined;

  constructor(options: ZkClientOptions) {
    this.#options = options;
  }

  /** The session timeout that the server has granted. */
  get timeoutMs(): number {
    return this.#session?.timeoutMs ?? this.#options.timeoutMs;
  }

  get isSecured(): boolean {
    return this.#options.login !== undefined;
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
    const { servers, timeoutMs, tls, login } = this.#options;
    const server = servers[this.#at] as ZkServer; // `#at` is always within the list, which is not empty.
    const settings = { ...server, tls, login, timeoutMs };
    try {
      const connection =
        (await ZkConnection.open({ ...settings, session: this.#session }, signal)) ??
        (await ZkConnection.open({ ...settings, session: undefined }, signal));
      if (connection === undefined) throw new Error('the server refused a new session');
      this.#session = connection.session;
      this.#connection = connection;
      connection.answered = () => this.answered?.();
      // When the connection ends, switch to the next server, because this server may have lost its quorum.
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
