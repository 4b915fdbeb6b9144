/** Draws ordinary deploys of a service with partitions on disks. `rolling-deploy.ts` plays them. */

import * as fc from 'fast-check';

/** How a deploy replaces a server. With `new name`, a server with an unused disk starts before the old one stops. */
export const methods = ['graceful', 'planRestart', 'kill', 'new name'] as const;

export type Method = (typeof methods)[number];

export interface Deploy {
  readonly method: Method;
  readonly servers: number;
  readonly copies: number;
  /** The number of partitions. */
  readonly count: number;
  /** The longest delay of a packet. */
  readonly networkMs: number;
  /** How long `acquire` takes for a partition that is not on the disk. */
  readonly copyMs: number;
  /** How long `acquire` takes for one that is. */
  readonly openMs: number;
  readonly syncMs: number;
  readonly saveNoteMs: number;
  /** The time from the end of a process to the start of the next one on its disk. */
  readonly downMs: number;
  /** The time from a server's readiness to the next step. */
  readonly pauseMs: number;
}

export function deploysBy(method: Method): fc.Arbitrary<Deploy> {
  // One of two copies is no quorum, so their requests fail while a killed server is away.
  const copiesMin = method === 'kill' ? 3 : 2;
  return fc.integer({ min: copiesMin, max: 4 }).chain((copies) =>
    fc.record({
      method: fc.constant(method),
      servers: fc.integer({ min: Math.max(3, copies), max: 5 }),
      copies: fc.constant(copies),
      count: fc.integer({ min: 1, max: 12 }),
      networkMs: fc.constantFrom(5, 1, 30),
      copyMs: fc.constantFrom(2_000, 50, 500, 3_000),
      openMs: fc.constantFrom(500, 10, 2_000, 4_000),
      syncMs: fc.constantFrom(10, 1, 50),
      saveNoteMs: fc.constantFrom(5, 1, 30),
      // After the default `graceMs` of 10 s, the others replace a server that has failed.
      downMs: fc.constantFrom(3_000, 0, 500, 20_000),
      pauseMs: fc.constantFrom(1_000, 0, 250),
    }),
  );
}

export const deploys: fc.Arbitrary<Deploy> = fc.constantFrom(...methods).chain(deploysBy);
