/** Draws what happens to the servers of the partitioned log, and to their disks. */

import * as fc from 'fast-check';
import type { Arbitrary } from 'fast-check';

import { schedules } from '../../../src/testing/fast-check.ts';
import type { Fault } from '../../../src/testing/index.ts';
import { waits } from '../runner/waits.ts';

/** `server` and `order` count the servers that exist at that moment. */
export type DiskFault =
  | {
      readonly kind: 'fill disk' | 'slow disk' | 'lose disk' | 'planned restart';
      readonly server: number;
    }
  | {
      readonly kind: 'restart all';
      readonly how: 'one by one' | 'together' | 'power cut';
      readonly stopOrder: readonly number[];
      readonly startOrder: readonly number[];
      readonly gapMs: number;
    };

export const outageKinds = [
  'kill',
  'power cut',
  'pause',
  'stop',
  'leave',
  'planned restart',
  'dead disk',
  'hanging disk',
] as const;

/** A fault of one server in a sound cluster, which no client of the other servers may notice. */
export interface Outage {
  readonly kind: (typeof outageKinds)[number];
  readonly server: number;
  readonly ms: number;
}

export interface LogScenario {
  /** Played first. Only the simulator plays them. */
  readonly outages?: readonly Outage[];
  readonly nodes: readonly string[];
  readonly seed: number;
  readonly steps: readonly (Fault | DiskFault)[];
}

interface PlacedFault {
  readonly fault: DiskFault;
  readonly at: number;
}

const order = fc.shuffledSubarray([0, 1, 2, 3, 4, 5], { minLength: 6 });

const diskFault: Arbitrary<DiskFault> = fc.oneof(
  fc.record({
    kind: fc.constantFrom('fill disk', 'slow disk', 'lose disk', 'planned restart'),
    server: fc.nat(5),
  }),
  fc.record({
    kind: fc.constant('restart all'),
    how: fc.constantFrom('one by one', 'together', 'power cut'),
    stopOrder: order,
    startOrder: order,
    gapMs: waits(1_000, 4_000, 15_000),
  }),
);

/** The waits reach beyond the grace period of 10 s, so that some servers return within it and some too late. */
function serverFaults(faultsMax: number): Arbitrary<LogScenario> {
  const kinds = ['add', 'stop', 'crash', 'cut'] as const;
  return schedules({ nodes: { min: 3, max: 4 }, kinds, faultsMax, waitSecondsMax: 20 });
}

function diskFaults(faultsMax: number): Arbitrary<readonly PlacedFault[]> {
  const placed = fc.record({ fault: diskFault, at: fc.nat(30) });
  return fc.array(placed, { minLength: 1, maxLength: faultsMax });
}

function merged([{ nodes, seed, steps: faults }, more]: [
  LogScenario,
  readonly PlacedFault[],
]): LogScenario {
  const steps = [...faults];
  for (const { fault, at } of more) steps.splice(at % (steps.length + 1), 0, fault);
  return { nodes, seed, steps };
}

export function logScenarios(faultsMax: number): Arbitrary<LogScenario> {
  return fc.tuple(serverFaults(faultsMax), diskFaults(faultsMax)).map(merged);
}

/** Each kind once. Some outages end before the others have noticed them, and some after the data has moved. */
export function outageScenarios(servers: number): Arbitrary<LogScenario> {
  const outageOf = (kind: Outage['kind']): Arbitrary<Outage> =>
    fc.record({
      kind: fc.constant(kind),
      server: fc.nat(5),
      ms: waits(3_000, 8_000, 25_000),
    });
  return fc.record({
    nodes: fc.constant(Array.from({ length: servers }, (_, at) => `n${at + 1}`)),
    seed: fc.nat(),
    steps: fc.constant([]),
    outages: fc.tuple(...outageKinds.map(outageOf)),
  });
}

/** For real processes, which have time for few scenarios. */
export function logStoriesWithEveryFault(): Arbitrary<LogScenario> {
  const has = (steps: LogScenario['steps'], ...kinds: readonly string[]): boolean =>
    kinds.every((kind) => steps.map(kindOf).includes(kind));
  const ofServers = serverFaults(6).filter(({ steps }) =>
    has(steps, 'add', 'stop', 'crash', 'cut'),
  );
  const ofDisks = diskFaults(5).filter((placed) =>
    has(
      placed.map(({ fault }) => fault),
      'fill disk',
      'slow disk',
      'lose disk',
      'restart all',
    ),
  );
  // A bad disk has an effect only if its server runs, or loads, afterwards.
  const usesBadDisks = ({ steps }: LogScenario): boolean =>
    has(steps.slice(0, steps.map(kindOf).lastIndexOf('restart all')), 'fill disk', 'slow disk');
  return fc.tuple(ofServers, ofDisks).map(merged).filter(usesBadDisks);
}

const kindOf = ({ kind }: Fault | DiskFault): string => kind;
