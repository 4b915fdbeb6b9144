/** The backend for ZooKeeper. All entries are ephemeral znodes, which vanish when the session ends. */

import { posix } from 'node:path';

import type { Backend, Entry, RequestListener, Sink, Wanted } from '../backend.ts';
import { isOfNewerProcess } from '../entries/entry-json.ts';
import { isLoopback, unmapIp } from '../../model/addresses/address.ts';
import { handOver, isOpenToAll, openAcl, ownAcl, writeAcl } from './zk-acl.ts';
import type { ZkClient } from './zk-client.ts';
import { errors } from './zk-connection.ts';
import type { ZkConnection } from './zk-connection.ts';
import { deleteNode, isError, readNode, request, statOf, teamsRecipe } from './zk-nodes.ts';
import type { ZkNode } from './zk-nodes.ts';
import { curatorData, pathOf, serviceData } from './zookeeper-layout.ts';
import { followServices } from './zookeeper-reader.ts';
import type { ZooKeeperReaderOptions } from './zookeeper-reader.ts';

export interface ZooKeeperBackendOptions extends ZooKeeperReaderOptions {
  /** Returns this machine's address. Called only if the local address of the connection is a loopback address. */
  ownAddress(this: void): string;
}

/** The znodes that this registry has written, or tried to write, for one service. */
interface Written {
  /** The service's current path, and any old paths from before a rename. Each path is a result of `pathOf`. */
  readonly paths: ReadonlySet<string>;
  readonly session: bigint;
  /** The logins that have access to the znodes. It is set once they are written. */
  readonly logins?: ZkClient['logins'];
}

const ephemeral = 1;
const container = 4;

/** Maximum number of attempts to write a znode that other clients are creating or deleting at the same time. */
const attemptsMax = 5;

export class ZooKeeperBackend implements Backend {
  readonly product = 'ZooKeeper';
  hasGuessedAddress = false;
  readonly #client: ZkClient;
  readonly #options: ZooKeeperBackendOptions;
  /** The znodes that were written for each service, keyed by service id. */
  readonly #written = new Map<string, Written>();
  /** Whether this backend has written anything yet. Until the first write, `audit` has nothing to verify. */
  #hasWritten = false;
  #hasWarnedOfOpenPaths = false;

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
    this.hasGuessedAddress = isLoopback(local);
    return this.hasGuessedAddress ? this.#options.ownAddress() : local;
  }

  listen(listener: RequestListener): void {
    this.#client.listener = listener;
  }

  async follow(sink: Sink, signal: AbortSignal): Promise<void> {
    const connection = await this.#client.connect(signal);
    await request('getAcl', () => this.#warnOfOpenPaths(connection, sink));
    await followServices(connection, this.#options, sink, signal);
  }

  async put(entry: Entry, signal: AbortSignal): Promise<void> {
    const connection = await this.#client.connect(signal);
    const { services, curator } = this.#options.paths;
    const { id } = entry.record;
    const session = connection.session.id;
    const path = pathOf(entry);
    const { logins } = this.#client;
    const { paths: before = [], logins: allowed } = this.#written.get(id) ?? {};
    this.#hasWritten = true;
    // Record the path before the write. If the reply is lost, the server may still have applied the write.
    this.#written.set(id, { paths: new Set([...before, path]), session });
    await request('create', async () => {
      if (allowed !== logins) await this.#handOver(connection, [services + path, curator + path]);
      // Delete the znodes at old paths. The path changes if the id is registered again under another service name.
      for (const former of before) {
        if (former !== path) await this.#delete(connection, former);
      }
      await this.#store(connection, services + path, serviceData(entry));
      const data = curatorData(entry);
      if (data === undefined) await deleteNode(connection, curator + path);
      else await this.#store(connection, curator + path, data);
    });
    this.#written.set(id, { paths: new Set([path]), session, logins });
  }

  /** Deletes the entry, unless another process has replaced it in the meantime. */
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

  /** Renews the session. Uses a `sync` request, because `sync` also makes the server catch up with its leader. */
  async renew(entries: readonly Entry[], signal: AbortSignal): Promise<readonly Entry[]> {
    await this.#client.refresh();
    const connection = await request('connect', () => this.#client.connect(signal));
    await request('sync', () => connection.ask('sync', (body) => body.text('/')));
    return entries.filter(({ record }) => {
      const { session, logins = this.#client.logins } = this.#written.get(record.id) ?? {};
      return session !== connection.session.id || logins !== this.#client.logins;
    });
  }

  async audit({ entries, has }: Wanted, signal: AbortSignal): Promise<readonly Entry[]> {
    if (!this.#hasWritten) return [];
    const connection = await this.#client.connect(signal);
    await request('delete', () => this.#deleteStrays(connection, has));
    const { services, curator } = this.#options.paths;
    const isStored = (node: ZkNode | undefined, data: string | undefined): boolean =>
      node?.data === data && (node === undefined || node.owner === connection.session.id);
    const wrong = entries.map(async (entry) => {
      const path = pathOf(entry);
      const [whole, offered] = await Promise.all([
        readNode(connection, services + path),
        readNode(connection, curator + path),
      ]);
      const isRight = isStored(whole, serviceData(entry)) && isStored(offered, curatorData(entry));
      return isRight || isOfNewerProcess(whole?.data ?? '', entry) ? [] : [entry];
    });
    return (await request('getData', () => Promise.all(wrong))).flat();
  }

  close(): Promise<void> {
    return this.#client.close();
  }

  /** Leaves the paths open, because other teams may depend on that. */
  async #warnOfOpenPaths(connection: ZkConnection, sink: Sink): Promise<void> {
    if (this.#hasWarnedOfOpenPaths || this.#client.logins.length === 0) return;
    const { services, curator } = this.#options.paths;
    const open: string[] = [];
    for (const path of [services, curator])
      if (await isOpenToAll(connection, path)) open.push(path);
    if (open.length === 0) return;
    this.#hasWarnedOfOpenPaths = true;
    sink.warn(
      'clients without a password can add services',
      `world:anyone may change ${open.join(' and ')}. See ${teamsRecipe}.`,
    );
  }

  /** Deletes this session's znodes for deregistered services. Skips any znode that is modified during the cleanup. */
  async #deleteStrays(connection: ZkConnection, has: Wanted['has']): Promise<void> {
    const reply = await connection.ask('getEphemerals', (body) => body.text('/'));
    for (const id of this.#written.keys()) if (!has(id)) this.#written.delete(id);
    const { services, curator } = this.#options.paths;
    const written = [...this.#written.values()].flatMap(({ paths }) => [...paths]);
    const wanted = new Set(written.flatMap((path) => [services + path, curator + path]));
    const strays = reply.texts().filter((path) => !wanted.has(path));
    await Promise.all(
      strays.map(async (path) => {
        const stat = await statOf(connection, path);
        if (stat?.owner === connection.session.id) await deleteNode(connection, path, stat.version);
      }),
    );
  }

  /** After a change of password, gives the new one access to these znodes and their parents. */
  async #handOver(connection: ZkConnection, paths: readonly string[]): Promise<void> {
    const [login, previous] = this.#client.logins;
    if (login === undefined || previous === undefined) return;
    const all = new Set(paths.flatMap((path) => [...parentsOf(path), path]));
    await Promise.all([...all].map((path) => handOver(connection, path, login, previous)));
  }

  /** Writes an ephemeral znode for this session, and replaces any existing znode at that path. */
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

  /** Creates a znode's missing parents. They are container znodes, which ZooKeeper deletes once they are empty. */
  async #createParents(connection: ZkConnection, path: string): Promise<void> {
    for (const parent of parentsOf(path)) {
      try {
        await this.#create(connection, parent, Buffer.alloc(0), container);
      } catch (error) {
        if (isError(error, errors.nodeExists)) continue;
        // ZooKeeper checks permissions before it checks whether the znode exists.
        // So it can return a permission error even if the parent already exists.
        if (!(await isThere(connection, parent))) throw error;
      }
    }
  }

  async #create(
    connection: ZkConnection,
    path: string,
    data: Uint8Array,
    kind: typeof ephemeral | typeof container,
  ): Promise<void> {
    const acl = this.#client.logins.length === 0 ? openAcl : ownAcl;
    await connection.ask(kind === container ? 'createContainer' : 'create', (body) => {
      writeAcl(body.text(path).bytes(data), acl).int(kind);
    });
  }

  /** Deletes both znodes of an instance: one has the full record, and the other is for Apache Curator clients. */
  async #delete(connection: ZkConnection, path: string): Promise<void> {
    const { services, curator } = this.#options.paths;
    await deleteNode(connection, curator + path);
    await deleteNode(connection, services + path);
  }
}

/** The znodes above a path, from the top down, without the root. */
function parentsOf(path: string): readonly string[] {
  const parent = posix.dirname(path);
  return parent === '/' ? [] : [...parentsOf(parent), parent];
}

/**
 * Whether a znode exists. A permission error counts as yes: newer ZooKeeper versions return that error if the znode
 * exists but the user may not read it.
 */
async function isThere(connection: ZkConnection, path: string): Promise<boolean> {
  try {
    return (await statOf(connection, path)) !== undefined;
  } catch (error) {
    if (isError(error, errors.noAuth)) return true;
    throw error;
  }
}
