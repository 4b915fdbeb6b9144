/** Simulated servers that share out partitions, and record each call of `acquire`, `sync` and `release`. */

import { expect } from 'vitest';

import type { FolkmootNode } from '../../../src/index.ts';
import { createRegistry } from '../../../src/registry/index.ts';
import type { OwnOptions, PartitionsOptions, ServiceOptions } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';

export interface Call {
  readonly server: string;
  readonly kind: 'acquire' | 'sync' | 'release';
  readonly partition: number;
  /** The servers in `from` or `to`. */
  readonly peers: readonly string[];
  readonly signal: AbortSignal;
  readonly at: number;
}

export interface Setting extends Partial<PartitionsOptions> {
  /** The servers that take partitions as soon as they start. */
  readonly owning: readonly string[];
  /** The servers that only read, until the test calls `join`. */
  readonly others?: readonly string[];
}

export async function partitionedCluster({ owning, others = [], ...options }: Setting) {
  const { count = 16, copies = 2 } = options;
  const calls: Call[] = [];
  /** A test can replace `during` to delay a call, or to make it fail. */
  const hooks = { during: (_call: Call): unknown => undefined };
  const cluster = await startCluster({ nodes: [...owning, ...others], seed: 3 }, async (node) => {
    const app = await openApp(node, { ...options, count, copies }, async (call) => {
      calls.push(call);
      await hooks.during(call);
    });
    if (owning.includes(node.name)) await app.join();
    return app;
  });
  const at = (name: string) => cluster.apps.get(name) as App;
  const all = Array.from({ length: count }, (_, partition) => partition);
  /** The holders of each partition, as one server sees them. */
  const holders = (name: string): string[][] =>
    all.map((partition) => at(name).partitions.holdersOfPartition(partition).map(nodeOf));
  /** Expects that exactly the owners hold each partition, have its data, and are seen by all `servers`. */
  const expectSettled = (servers: readonly string[]): void => {
    const [first = ''] = servers;
    for (const partition of all) {
      const owners = at(first).partitions.ownersOfPartition(partition).map(nodeOf).sort();
      expect(owners).toHaveLength(Math.min(copies, servers.length));
      expect(servers.filter((name) => at(name).data.has(partition)).sort()).toEqual(owners);
      expect(servers.filter((name) => at(name).partitions.holds(partition)).sort()).toEqual(owners);
      expect(holders(first)[partition]?.toSorted()).toEqual(owners);
    }
    for (const name of servers) expect(holders(name)).toEqual(holders(first));
  };
  await cluster.run(10_000);
  calls.length = 0;
  const moves = (): Call[] => calls.filter(({ kind }) => kind !== 'sync');
  return { cluster, at, all, calls, moves, hooks, holders, expectSettled };
}

type App = Awaited<ReturnType<typeof openApp>>;

async function openApp(
  node: FolkmootNode,
  options: PartitionsOptions,
  called: (call: Call) => Promise<void>,
) {
  const registry = await createRegistry(node);
  const partitions = registry.partitions('log', options);
  const data = new Set<number>();
  const note = (kind: Call['kind'], partition: number, peers: string[], signal: AbortSignal) =>
    called({ server: node.name, kind, partition, peers, signal, at: performance.now() });
  const functions: OwnOptions = {
    stored: false,
    acquire: async (partition, { from, signal }) => {
      data.add(partition);
      await note('acquire', partition, from.map(nodeOf), signal);
    },
    sync: (partition, { to, signal }) => note('sync', partition, to.map(nodeOf), signal),
    release: async (partition, { signal }) => {
      await note('release', partition, [], signal);
      data.delete(partition);
    },
  };
  const join = async (service: ServiceOptions = {}, own: Partial<OwnOptions> = {}) => {
    await partitions.own({ ...functions, ...own });
    return registry.register('log', { port: 80, ...service });
  };
  return { registry, partitions, data, functions, join };
}

export function nodeOf({ node }: { readonly node: string }): string {
  return node;
}
