/** The networks that people have: regions, a tunnel, and a proxy in front of all TCP. None of them is a fault. */

import * as fc from 'fast-check';

import type { Faults } from '../../../src/testing/index.ts';

export interface Network {
  /** The machines are dealt out to this many regions in turn. */
  readonly regions: number;
  /** The round trip between two regions. */
  readonly roundTripMs: number;
  readonly hasTunnel: boolean;
  readonly isProxied: boolean;
}

export const lan: Network = { regions: 1, roundTripMs: 0, hasTunnel: false, isProxied: false };

export const networks: fc.Arbitrary<Network> = fc.record({
  regions: fc.constantFrom(1, 2, 3, 6),
  roundTripMs: fc.constantFrom(20, 80, 150, 300),
  hasTunnel: fc.boolean(),
  isProxied: fc.boolean(),
});

/** What the headers of IPv6 and UDP leave of an MTU of 1,280. */
export const tunnel = { datagramBytesMax: 1_280 - 48 };

/** Puts the machines on the network. `faults.clearLinks()` removes the regions again. */
export function lay(network: Network, faults: Faults, names: readonly string[]): void {
  const { regions, roundTripMs, hasTunnel, isProxied } = network;
  faults.network({ isProxied, ...(hasTunnel && tunnel) });
  const delay = { kind: 'uniform', minMs: 0.47 * roundTripMs, maxMs: 0.53 * roundTripMs } as const;
  for (let region = 0; region < regions; region += 1) {
    const inside = names.filter((_, index) => index % regions === region);
    faults.link(
      inside,
      names.filter((name) => !inside.includes(name)),
      { delay },
    );
  }
}
