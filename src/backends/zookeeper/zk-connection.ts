/** One connection to a ZooKeeper server. The file `zookeeper.jute` in ZooKeeper's source code defines the protocol. */

import { connect as connectTcp } from 'node:net';
import type { Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';

import { answerTimeout } from '../../system/time/answer-timeout.ts';
import type { Login } from '../settings/access-options.ts';
import { requestTimeoutMsOf } from '../settings/server-options.ts';
import type { CheckTls } from '../../checks/check-spec.ts';
import { tlsOptions } from '../../checks/tls-options.ts';
import { Frames, JuteReader, JuteWriter } from './jute.ts';

/** The opcodes of the requests that Folkmoot uses. */
export const operations = {
  create: 1,
  delete: 2,
  exists: 3,
  getData: 4,
  setData: 5,
  getAcl: 6,
  setAcl: 7,
  getChildren: 8,
  sync: 9,
  createContainer: 19,
  auth: 100,
  getEphemerals: 103,
  addWatch: 106,
  closeSession: -11,
} as const;

export const errors = {
  unimplemented: -6,
  badArguments: -8,
  noNode: -101,
  noAuth: -102,
  badVersion: -103,
  noChildrenForEphemerals: -108,
  nodeExists: -110,
  sessionExpired: -112,
  invalidAcl: -114,
  authFailed: -115,
  sessionMoved: -118,
  authenticationRequired: -124,
  quotaExceeded: -125,
  throttled: -127,
} as const;

/** The reserved request ids (xids) for watch events and for authentication. */
const eventXid = -1;
const authXid = -4;

/** Maximum size of a message from a server. The largest message lists the names of all instances of a service. */
const frameBytesMax = 64 * 1024 * 1024;

/** An error code that the server has returned. */
export class ZkError extends Error {
  readonly code: number;

  constructor(code: number) {
    const name = Object.entries(errors).find(([, known]) => known === code)?.[0];
    super(`error ${code}${name === undefined ? '' : ` (${name})`}`);
    this.code = code;
  }
}

export interface ZkSession {
  readonly id: bigint;
  readonly password: Uint8Array;
  /** The session timeout that the server has granted. */
  readonly timeoutMs: number;
}

export interface ZkConnectionOptions {
  readonly host: string;
  readonly port: number;
  readonly tls: CheckTls | undefined;
  readonly logins: readonly Login[];
  readonly session: ZkSession | undefined;
  readonly timeoutMs: number;
}

interface Pending {
  readonly xid: number;
  resolve(this: void, reader: JuteReader): void;
  reject(this: void, error: Error): void;
}

export class ZkConnection {
  readonly #socket: Socket;
  readonly #frames = new Frames(frameBytesMax);
  /** The requests that wait for a reply, oldest first. ZooKeeper answers requests in order. */
  readonly #pending: Pending[] = [];
  readonly #ended: Promise<never>;
  #fail: (reason: Error) => void = ignore;
  #session: ZkSession | undefined;
  #xid = 0;
  #cancelTimeout: () => void = ignore;
  #welcome: ((reader: JuteReader) => void) | undefined;
  /** Called with the path of each watched znode that has changed. */
  changed: (path: string) => void = ignore;
  /** Called for each reply. */
  answered: () => void = ignore;

  private constructor(socket: Socket) {
    this.#socket = socket;
    this.#ended = new Promise((_resolve, reject) => {
      this.#fail = reject;
    });
    this.#ended.catch(ignore);
    socket.on('data', (part: Buffer) => this.#take(part));
    socket.on('error', (error) => this.end(error));
    socket.on('close', () => this.end(new Error('the server closed the connection')));
  }

  /** Opens a connection. Resolves with `undefined` if the session to resume has expired. */
  static async open(
    options: ZkConnectionOptions,
    signal: AbortSignal,
  ): Promise<ZkConnection | undefined> {
    const { host, port, tls, logins, session, timeoutMs } = options;
    const waitMs = requestTimeoutMsOf(timeoutMs);
    const socket =
      tls === undefined
        ? connectTcp({ host, port })
        : connectTls({ host, port, ...tlsOptions(tls, host) });
    socket.setNoDelay(true);
    const connection = new ZkConnection(socket);
    const stop = (): void => connection.end(signal.reason as Error);
    signal.addEventListener('abort', stop);
    const cancelTimeout = answerTimeout(waitMs, () => {
      connection.end(new Error(`${host}:${port} did not answer within ${waitMs} ms`));
    });
    try {
      signal.throwIfAborted();
      const isOpen = await connection.#begin(session, timeoutMs);
      if (!isOpen) {
        connection.end(new Error('the session has expired'));
        return undefined;
      }
      for (const login of logins) await connection.#logIn(login);
      return connection;
    } catch (error) {
      connection.end(error as Error);
      throw error;
    } finally {
      cancelTimeout();
      signal.removeEventListener('abort', stop);
    }
  }

  get session(): ZkSession {
    return this.#session as ZkSession; // `open` returns only connections that have a session.
  }

  get isOpen(): boolean {
    return !this.#socket.destroyed;
  }

  get localAddress(): string | undefined {
    return this.#socket.localAddress;
  }

  /** Rejects when the connection has ended. */
  get ended(): Promise<never> {
    return this.#ended;
  }

  /**
   * Sends a request and returns the reply. `write` adds the fields of the request.
   *
   * @throws ZkError if the server returns an error. Any other error means that the connection is lost.
   */
  ask(
    operation: keyof typeof operations,
    write: (request: JuteWriter) => void = ignore,
  ): Promise<JuteReader> {
    this.#xid = (this.#xid + 1) % 0x7f_ff_ff_ff;
    return this.#send(this.#xid, operation, write);
  }

  end(reason: Error): void {
    this.#cancelTimeout();
    this.#fail(reason);
    this.#socket.destroy();
    for (const { reject } of this.#pending.splice(0)) reject(reason);
  }

  /** Opens a new session, or resumes the session `former`. Returns false if that session has expired. */
  async #begin(former: ZkSession | undefined, timeoutMs: number): Promise<boolean> {
    const { id = 0n, password = Buffer.alloc(16) } = former ?? {};
    // Send 0 as the last seen transaction id. A server that was restored from a backup might refuse the real id. Reads
    // are still up to date, because a later `sync` request makes the server catch up with its leader.
    const request = new JuteWriter().int(0).long(0n).int(timeoutMs).long(id).bytes(password);
    const answered = new Promise<JuteReader>((resolve) => {
      this.#welcome = resolve;
    });
    this.#socket.write(request.flag(false).toFrame());
    const reader = await Promise.race([answered, this.ended]);
    reader.int();
    const session = { timeoutMs: reader.int(), id: reader.long(), password: reader.bytes() };
    this.#session = { ...session, password: Buffer.from(session.password) };
    return session.timeoutMs > 0;
  }

  async #logIn({ user, password }: Login): Promise<void> {
    await this.#send(authXid, 'auth', (request) => {
      request.int(0).text('digest').text(`${user}:${password}`);
    });
  }

  #send(
    xid: number,
    operation: keyof typeof operations,
    write: (request: JuteWriter) => void,
  ): Promise<JuteReader> {
    const request = new JuteWriter().int(xid).int(operations[operation]);
    write(request);
    return new Promise((resolve, reject) => {
      if (!this.isOpen) return reject(new Error('the connection has ended'));
      this.#pending.push({ xid, resolve, reject });
      if (this.#pending.length === 1) this.#expect();
      this.#socket.write(request.toFrame());
    });
  }

  /** Closes the connection if a reply is pending and the server stays silent for too long. */
  #expect(): void {
    this.#cancelTimeout();
    if (this.#pending.length === 0) return;
    const waitMs = requestTimeoutMsOf(this.session.timeoutMs);
    this.#cancelTimeout = answerTimeout(waitMs, () => {
      this.end(new Error(`no answer within ${waitMs} ms`));
    });
  }

  #take(part: Buffer): void {
    try {
      for (const frame of this.#frames.add(part)) this.#read(new JuteReader(frame));
    } catch (error) {
      this.end(error as Error);
    }
  }

  #read(reader: JuteReader): void {
    const welcome = this.#welcome;
    if (welcome !== undefined) {
      this.#welcome = undefined;
      return welcome(reader);
    }
    const xid = reader.int();
    reader.long(); // Skip the id of the server's last transaction.
    const code = reader.int();
    if (xid === eventXid) {
      reader.int(); // Skip the event type, because the znode is read again in any case.
      reader.int();
      return this.changed(reader.text());
    }
    const [request] = this.#pending;
    if (request?.xid !== xid) throw new Error('a reply arrived out of order');
    this.#pending.shift();
    this.#expect();
    this.answered();
    if (code === 0) request.resolve(reader);
    else request.reject(new ZkError(code));
  }
}

function ignore(): void {
  // Does nothing, on purpose.
}
