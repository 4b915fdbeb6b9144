/** ZooKeeper as the server of a registry. All that a registry writes is ephemeral, and vanishes with its session. */

import { pathNamesOf } from '../backends/server-options.ts';
import type { Backend, Entry, Sink } from '../backends/backend.ts';
import { isLoopback, unmapIp } from '../model/address.ts';
import { FolkmootError } from '../model/error.ts';
import { abortable } from '../node/abort.ts';
import type { JuteReader } from './jute.ts';
import type { ZkClient } from './zk-client.ts';
import { errors, ZkError } from './zk-connection.ts';
import type { ZkConnection } from './zk-connection.ts';
import { curatorData, pathOf, readEntry, serviceData } from './zookeeper-layout.ts';
import type { ZkPaths } from './zookeeper-layout.ts';

export interface ZooKeeperBackendOptions {
  readonly paths: ZkPaths;
  /** Which services to follow; `undefined`: all. */
  readonly services: readonly string[] | undefined;
  /** The address of this machine, for a server on it. */
  ownAddress(this: void): string;
}

/** What may be there of a service of this registry. */
interface Written {
  /** Below both of the layouts, also under a former name of the service. */
  readonly paths: ReadonlySet<string>;
  readonly session: bigint;
}

interface Stat {
  readonly version: number;
  readonly changedAt: number;
  readonly owner: bigint;
}

/** Errors that will not pass by themselves. */
const refusals: ReadonlySet<number> = new Set([
  errors.unimplemented,
  errors.badArguments,
  errors.noAuth,
  errors.invalidAcl,
  errors.authFailed,
  errors.quotaExceeded,
]);

const ephemeral = 1;
const container = 4;
const recursive = 1;
const permissions = { read: 1, all: 31 };

/** So many times a node may be created or deleted by others while it is written. */
const attemptsMax = 5;

export class ZooKeeperBackend implements Backend {
  readonly product = 'ZooKeeper';
  readonly #client: ZkClient;
  readonly #options: ZooKeeperBackendOptions;
  /** By the id of the service. */
  readonly #written = new Map<string, Written>();
  /** The last change that was seen. */
  #seen = 0n;

  constructor(client: ZkClient, options: ZooKeeperBackendOptions) {
    this.#client = client;
    this.#options = options;
  }

  get renewMs(): number {
    return Math.floor(this.#client.timeoutMs / 3);
  }

  async ownAddress(signal: AbortSignal): Promise<string> {
    const { localAddress = '' } = await this.#client.connect(signal);
    const local = unmapIp(localAddress);
    return isLoopback(local) ? this.#options.ownAddress() : local;
  }

  async follow(sink: Sink, signal: AbortSignal): Promise<void> {
    const connection = await this.#client.connect(signal);
    if (connection.zxid < this.#seen) sink.restarted();
    this.#seen = connection.zxid;
    const { paths, services } = this.#options;
    const entries = new Map<string, Entry>();
    let isRead = false;
    // Answers come in the order of the requests, so the last one about a path is the latest.
    const read = async (path: string): Promise<void> => {
      const entry = await this.#read(connection, path);
      if (isRead) sink.entry(path, entry);
      else if (entry === undefined) entries.delete(path);
      else entries.set(path, entry);
    };
    connection.changed = (path) => {
      const isFollowed = !signal.aborted && this.#isInstance(path);
      if (isFollowed) read(path).catch((error: unknown) => connection.end(error as Error));
    };
    const roots = Object.values(paths).flatMap((root: string) =>
      services === undefined ? [root] : pathNamesOf(services).map((name) => `${root}/${name}`),
    );
    await request('addWatch', () =>
      Promise.all(
        roots.map((root) => connection.ask('addWatch', (body) => body.text(root).int(recursive))),
      ),
    );
    const all = await Promise.all(
      roots.map(async (root) => {
        if (services !== undefined) return childrenOf(connection, root);
        const names = await childrenOf(connection, root);
        return (await Promise.all(names.map((name) => childrenOf(connection, name)))).flat();
      }),
    );
    await Promise.all(all.flat().map(read));
    isRead = true;
    sink.all(entries);
    sink.current();
    await abortable(connection.ended, signal);
  }

  async put(entry: Entry, signal: AbortSignal): Promise<void> {
    const connection = await this.#client.connect(signal);
    const { services, curator } = this.#options.paths;
    const { id } = entry.record;
    const session = connection.session.id;
    const path = pathOf(entry);
    const before = this.#written.get(id)?.paths ?? [];
    // An answer may be lost after the server has done it.
    this.#written.set(id, { paths: new Set([...before, path]), session });
    await request('create', async () => {
      // The service of an id can change, and with it the path.
      for (const former of before) {
        if (former !== path) await this.#delete(connection, former);
      }
      await this.#store(connection, services + path, serviceData(entry));
      const data = curatorData(entry);
      if (data === undefined) await deleteNode(connection, curator + path);
      else await this.#store(connection, curator + path, data);
    });
    this.#written.set(id, { paths: new Set([path]), session });
  }

  /** Deletes the entry unless it was replaced since it was written or read. */
  async remove(entry: Entry, signal: AbortSignal): Promise<void> {
    const connection = await this.#client.connect(signal);
    const path = pathOf(entry);
    const written = this.#written.get(entry.record.id);
    const own = written?.paths.has(path) === true ? written : undefined;
    await request('delete', async () => {
      const stat = await statOf(connection, this.#options.paths.services + path);
      const isSame =
        own === undefined ? stat?.changedAt === entry.version : stat?.owner === own.session;
      if (isSame) await this.#delete(connection, path);
      for (const former of own?.paths ?? []) {
        if (former !== path) await this.#delete(connection, former);
      }
    });
    if (own !== undefined) this.#written.delete(entry.record.id);
  }

  /** Any answer renews the session; this one comes from the leader, whose changes the server then has as well. */
  async renew(entries: readonly Entry[], signal: AbortSignal): Promise<readonly Entry[]> {
    const connection = await this.#client.connect(signal);
    await request('sync', () => connection.ask('sync', (body) => body.text('/')));
    const { id } = connection.session;
    return entries.filter(({ record }) => this.#written.get(record.id)?.session !== id);
  }

  close(): Promise<void> {
    return this.#client.close();
  }

  async #read(connection: ZkConnection, path: string): Promise<Entry | undefined> {
    try {
      const reply = await connection.ask('getData', (body) => body.text(path).flag(false));
      const data = reply.text();
      const { changedAt } = readStat(reply);
      if (connection.zxid > this.#seen) this.#seen = connection.zxid;
      return readEntry(this.#options.paths, path, data, changedAt);
    } catch (error) {
      if (isError(error, errors.noNode) || isError(error, errors.noAuth)) return undefined;
      throw error;
    }
  }

  /** Whether a path is that of an instance, and not of a service or of a root. */
  #isInstance(path: string): boolean {
    return Object.values(this.#options.paths).some(
      (root: string) =>
        path.startsWith(`${root}/`) && path.slice(root.length + 1).split('/').length === 2,
    );
  }

  /** Writes an ephemeral node of this session, in place of whatever is there. */
  async #store(connection: ZkConnection, path: string, data: string): Promise<void> {
    const bytes = Buffer.from(data);
    for (let attempt = 1; ; attempt += 1) {
      try {
        const stat = await statOf(connection, path);
        if (stat?.owner === connection.session.id) {
          await connection.ask('setData', (body) => body.text(path).bytes(bytes).int(-1));
          return;
        }
        if (stat !== undefined) await deleteNode(connection, path);
        await this.#create(connection, path, bytes, ephemeral);
        return;
      } catch (error) {
        const isRace = isError(error, errors.noNode) || isError(error, errors.nodeExists);
        if (!isRace || attempt === attemptsMax) throw error;
        if (isError(error, errors.noNode)) await this.#createParents(connection, path);
      }
    }
  }

  /** Creates what is missing above a node: containers, which ZooKeeper deletes when they are empty. */
  async #createParents(connection: ZkConnection, path: string): Promise<void> {
    const names = path.split('/').slice(1, -1);
    for (const index of names.keys()) {
      const parent = `/${names.slice(0, index + 1).join('/')}`;
      try {
        await this.#create(connection, parent, Buffer.alloc(0), container);
      } catch (error) {
        const isThere = (await statOf(connection, parent)) !== undefined;
        if (!isThere) throw error;
      }
    }
  }

  async #create(
    connection: ZkConnection,
    path: string,
    data: Uint8Array,
    kind: typeof ephemeral | typeof container,
  ): Promise<void> {
    await connection.ask(kind === container ? 'createContainer' : 'create', (body) => {
      body.text(path).bytes(data);
      // Below what a user has created, others may read only.
      const { isSecured } = this.#client;
      if (isSecured) body.int(2).int(permissions.all).text('auth').text('').int(permissions.read);
      else body.int(1).int(permissions.all);
      body.text('world').text('anyone').int(kind);
    });
  }

  /** Deletes an instance from both layouts. */
  async #delete(connection: ZkConnection, path: string): Promise<void> {
    const { services, curator } = this.#options.paths;
    await deleteNode(connection, curator + path);
    await deleteNode(connection, services + path);
  }
}

/** Paths of the children of a node, which need not exist. */
async function childrenOf(connection: ZkConnection, path: string): Promise<readonly string[]> {
  try {
    const reply = await connection.ask('getChildren', (body) => body.text(path).flag(false));
    return reply.texts().map((name) => `${path}/${name}`);
  } catch (error) {
    if (isError(error, errors.noNode)) return [];
    throw error;
  }
}

async function statOf(connection: ZkConnection, path: string): Promise<Stat | undefined> {
  try {
    return readStat(await connection.ask('exists', (body) => body.text(path).flag(false)));
  } catch (error) {
    if (isError(error, errors.noNode)) return undefined;
    throw error;
  }
}

async function deleteNode(connection: ZkConnection, path: string): Promise<void> {
  try {
    await connection.ask('delete', (body) => body.text(path).int(-1));
  } catch (error) {
    if (!isError(error, errors.noNode)) throw error;
  }
}

function readStat(reply: JuteReader): Stat {
  reply.long();
  const changedAt = Number(reply.long());
  reply.long();
  reply.long();
  const version = reply.int();
  reply.int();
  reply.int();
  return { version, changedAt, owner: reply.long() };
}

function isError(error: unknown, code: number): boolean {
  return error instanceof ZkError && error.code === code;
}

/** Makes an error of a refusal. */
async function request<T>(name: string, ask: () => Promise<T>): Promise<T> {
  try {
    return await ask();
  } catch (error) {
    if (!(error instanceof ZkError) || !refusals.has(error.code)) throw error;
    const reason = error.message;
    const remedy = isError(error, errors.unimplemented)
      ? 'It has to be ZooKeeper 3.6 or later.'
      : 'Check the user, the password, and the access control lists of the paths.';
    const details = { server: 'ZooKeeper', request: name, reason };
    const message = `ZooKeeper refused ${name}: ${reason}. ${remedy}`;
    throw new FolkmootError('ERR_BACKEND', message, details, { cause: error });
  }
}
