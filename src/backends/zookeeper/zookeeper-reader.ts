/** Reads the services in ZooKeeper, and follows their changes with recursive watches. */

import type { Entry, Sink } from '../backend.ts';
import { noInstanceReason } from '../entries/entry-json.ts';
import { pathNamesOf } from '../settings/server-options.ts';
import { abortable } from '../../node/abort.ts';
import { errors } from './zk-connection.ts';
import type { ZkConnection } from './zk-connection.ts';
import { childrenOf, isError, readNode, request } from './zk-nodes.ts';
import { isPath, isUnderItsService, readEntry } from './zookeeper-layout.ts';
import type { ZkPaths } from './zookeeper-layout.ts';

export interface ZooKeeperReaderOptions {
  readonly paths: ZkPaths;
  /** The services to follow, or `undefined` for all. */
  readonly services: readonly string[] | undefined;
}

const recursive = 1;

/** Implements `Backend.follow`: reports all entries to `sink`, and then reports changes until `signal` is aborted. */
export async function followServices(
  connection: ZkConnection,
  { paths, services }: ZooKeeperReaderOptions,
  sink: Sink,
  signal: AbortSignal,
): Promise<void> {
  const entries = new Map<string, Entry>();
  let isRead = false;
  // Replies arrive in request order, so the last reply for a path has the newest data.
  const read = async (path: string): Promise<void> => {
    const node = await readNode(connection, path).catch(skipping(path, sink));
    let entry = node && readEntry(paths, path, node.data, node.changedAt);
    if (node !== undefined && entry === undefined) sink.unreadable(path, noInstanceReason);
    if (entry && !isUnderItsService(path, entry)) {
      sink.unreadable(path, 'it names another service than its path');
      entry = undefined;
    }
    if (isRead) sink.entry(path, entry ?? undefined);
    else if (entry) entries.set(path, entry);
    else entries.delete(path);
  };
  connection.changed = (path) => {
    const isFollowed = !signal.aborted && isInstance(paths, path);
    if (isFollowed) read(path).catch((error: unknown) => connection.end(error as Error));
  };
  const roots = [paths.services, paths.curator];
  const names = services && pathNamesOf(services).filter((name) => isPath(`/${name}`));
  const named = names && roots.flatMap((root) => names.map((name) => `${root}/${name}`));
  const watch = (path: string): Promise<unknown> =>
    connection.ask('addWatch', (body) => body.text(path).int(recursive));
  await request('addWatch', () => Promise.all((named ?? roots).map(watch)));
  const list = (root: string): Promise<readonly string[]> =>
    request(`getChildren ${root}`, () => childrenOf(connection, root));
  const found = named ?? (await Promise.all(roots.map(list))).flat();
  await Promise.all(
    found.map(async (path) => {
      const instances = await childrenOf(connection, path).catch(skipping(path, sink));
      await Promise.all((instances ?? []).map(read));
    }),
  );
  isRead = true;
  sink.all(entries);
  sink.current();
  await abortable(connection.ended, signal);
}

/** Returns an error handler that skips a znode if its access control list forbids reading it. */
function skipping(path: string, sink: Sink): (error: unknown) => undefined {
  return (error) => {
    if (!isError(error, errors.noAuth)) throw error;
    sink.unreadable(path, 'its access control list denies reading');
  };
}

/** Whether a path names an instance, rather than a service or a base path. */
function isInstance({ services, curator }: ZkPaths, path: string): boolean {
  return [services, curator].some(
    (root) => path.startsWith(`${root}/`) && path.slice(root.length + 1).split('/').length === 2,
  );
}
