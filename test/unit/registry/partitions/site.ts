/** Plays a few servers with disks, step by step. */

import { expect } from 'vitest';

import { DiskFleet } from '../../../support/partitions/disk-fleet.ts';
import type { Disk, FleetOptions } from '../../../support/partitions/disk-fleet.ts';

export const all = [0, 1];
const keyOf = (name: string): string => JSON.stringify([name, 'log']);

/** Servers with one letter for a name, and two partitions. */
export function site(options: Partial<FleetOptions> = {}) {
  const fleet = new DiskFleet({ count: 2, copies: 3, copyMs: 50, lagsMs: [1], ...options });
  const confirmed = all.map((): number[] => []);
  const disk = (name: string): Disk => {
    if (!fleet.disks.some((one) => one.name === name)) fleet.disks.push({ name, files: new Map() });
    return fleet.disks.find((one) => one.name === name)!;
  };
  const at = (name: string) => disk(name).server!.partitions;
  return {
    fleet,
    disk,
    at,
    run: (ms: number) => fleet.time.run(ms),
    start: async (names: string, ms = 5_000) => {
      for (const name of names) await fleet.start(disk(name));
      await fleet.time.run(ms);
    },
    crash: async (names: string, ms = 0) => {
      for (const name of names) fleet.end(disk(name), 'crashed');
      await fleet.time.run(ms);
    },
    /** Gives a disk files that are older than any cluster, each with a record of its own. */
    fill: (name: string, partitions = all) => {
      for (const one of partitions) {
        const record = -name.charCodeAt(0);
        disk(name).files.set(one, new Set([record]));
        confirmed[one]!.push(record);
      }
    },
    /** Gives a disk a note of version 1, in which its `whole` copies remember the `group`. */
    remember: (name: string, group: string, whole = all) => {
      const members = Array.from(group, keyOf);
      const groups = whole.map((one) => [one, ...members.keys()]);
      disk(name).text = JSON.stringify({
        version: 1,
        member: keyOf(name),
        count: 2,
        members,
        groups,
      });
    },
    write: (name: string) => {
      for (const one of all) confirmed[one]!.push(fleet.write(disk(name).server!, one)!);
      expect(confirmed.flat()).not.toContain(undefined);
    },
    /** `right`, `stale` or `fails`, for each partition. */
    reads: (name: string): string =>
      all
        .map((one) => fleet.read(disk(name).server!, one, confirmed[one]!))
        .map((missed) => (missed === undefined ? 'fails' : missed.length > 0 ? 'stale' : 'right'))
        .join(' '),
    awaited: (name: string) => at(name).status()!.partitions[0]!.awaited.join(''),
  };
}
