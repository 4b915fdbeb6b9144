/** Simulated servers whose partitions lie on disks that outlast them. A disk holds a set of records for each partition. */

import { expect } from 'vitest';

import { createRegistry, partitionStatusOf } from '../../../src/registry/index.ts';
import type { OwnOptions, PartitionStatus, ServiceOptions } from '../../../src/registry/index.ts';
import { startCluster } from '../../../src/testing/index.ts';
import { nodeOf } from './partitioned-cluster.ts';

export interface DiskSetting {
  readonly nodes: readonly string[];
  count?: number;
  copies?: number;
  graceMs?: number;
  /** Whether the servers tell `own` what is on their disks. Default `true`. */
  readonly tellsStored?: boolean;
  own?: (name: string) => Partial<OwnOptions>;
  /** The disk that a server uses. Default: that of its own name. */
  diskNameOf?: (name: string) => string;
  service?: ServiceOptions;
  /** Runs at the start of each `acquire`. */
  open?: ((name: string, signal: AbortSignal) => unknown) | undefined;
}

/** A test can change `setting` for the servers that start later. */
export async function diskCluster(setting: DiskSetting) {
  const disks = new Map<string, Map<number, Set<string>>>();
  const diskOf = (server: string) => {
    const name = setting.diskNameOf?.(server) ?? server;
    return disks.get(name) ?? disks.set(name, new Map()).get(name)!;
  };
  const notes = new Map<object, string>();
  const read = (name: string, partition: number) => [...(diskOf(name).get(partition) ?? [])];
  const store = (name: string, partition: number, records: readonly string[]): void =>
    void diskOf(name).set(partition, new Set([...read(name, partition), ...records]));
  /** Lines such as `a acquire new` and `a release`. */
  const calls: string[] = [];
  const warnings: { text: string; partitions?: number[] }[] = [];
  const warn = (fields: object, text: string) => void warnings.push({ ...fields, text });
  const quiet = () => undefined;
  const node = { logger: { debug: quiet, info: quiet, warn, error: warn } };
  const cluster = await startCluster({ nodes: setting.nodes, seed: 5, node }, async (started) => {
    const { name } = started;
    const { count = 12, copies = 2, graceMs = 10_000, tellsStored = true } = setting;
    const registry = await createRegistry(started);
    const partitions = registry.partitions('log', { count, copies, graceMs });
    await partitions.own({
      id: 'log',
      stored: tellsStored && diskOf(name).keys(),
      note: tellsStored ? notes.get(diskOf(name)) : undefined,
      saveNote: (text) => notes.set(diskOf(name), text),
      acquire: async (partition, { from, origin, signal }) => {
        calls.push(`${name} acquire ${origin}`);
        await setting.open?.(name, signal);
        store(
          name,
          partition,
          from.flatMap((holder) => read(holder.node, partition)),
        );
      },
      sync: (partition, { to }) => {
        for (const holder of to) store(holder.node, partition, read(name, partition));
      },
      release: (partition) => {
        calls.push(`${name} release`);
        diskOf(name).delete(partition);
      },
      ...setting.own?.(name),
    });
    const registration = await registry.register('log', { port: 80, ...setting.service });
    return { registry, partitions, registration };
  });
  await cluster.run(5_000);
  const at = (name: string) => cluster.apps.get(name)!;
  const all = Array.from({ length: setting.count ?? 12 }, (_, partition) => partition);
  const holdersOf = (partition: number): string[] =>
    [...cluster.apps.values()][0]?.partitions.holdersOfPartition(partition).map(nodeOf) ?? [];
  return {
    cluster,
    at,
    all,
    calls,
    warnings,
    diskOf,
    noteOf: (name: string) => notes.get(diskOf(name)),
    wipe: (name: string): void => void disks.delete(name),
    read,
    holdersOf,
    status: (name: string) => partitionStatusOf(at(name).registry, 'log') as PartitionStatus,
    /** Stores a record on the holders of every partition. */
    write: (record: string): void => {
      for (const one of all) for (const name of holdersOf(one)) store(name, one, [record]);
    },
    stop: async (names: Iterable<string>): Promise<void> => {
      for (const name of names) await cluster.stop(name);
    },
    restart: async (names: Iterable<string>): Promise<void> => {
      for (const name of names) {
        cluster.restart(name);
        await cluster.run(3_000);
      }
    },
    /** Expects that exactly `copies` running servers hold and store each partition, and that all have the record. */
    expectKept: (record: string, copies = 2): void => {
      for (const partition of all) {
        const storing = [...cluster.apps.keys()].filter((name) => diskOf(name).has(partition));
        expect(storing).toHaveLength(copies);
        expect(holdersOf(partition).sort()).toEqual(storing.sort());
        for (const name of storing) expect(read(name, partition)).toContain(record);
      }
    },
  };
}
