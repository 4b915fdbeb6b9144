/** Draws a user's program: a service, its callers, events around the start of one more server, and one fault. */

import * as fc from 'fast-check';

/** What happens to the first instance. Only `loses-packets` and `all-slow-down` happen to all of them. */
export const faults = [
  'none',
  'answers-wrongly-at-once',
  'answers-503',
  'begins-late',
  'hangs',
  'crashes',
  'loses-power',
  'stops',
  'loses-packets',
  'all-slow-down',
] as const;

export type Fault = (typeof faults)[number];

export interface Caller {
  readonly client: 'http' | 'undici';
  readonly strategy: 'default' | 'preferZone' | 'zone-first' | 'least-rtt' | 'round-robin';
  readonly requests: 'short' | 'long-polls' | 'streams';
}

export interface Program {
  readonly seed: number;
  readonly instances: number;
  /** Every second instance is in another zone, with this round trip. With 0, there is one zone. */
  readonly otherZoneMs: number;
  /** Whether all instances but the first wait in maintenance until the service has no instance. */
  readonly hasStandbys: boolean;
  readonly check: 'none' | 'function' | 'ttl';
  readonly workMs: number;
  readonly callers: readonly Caller[];
  /** How many events the cluster has seen when one more server starts. */
  readonly oldEvents: number;
  /** When that server emits its own events. */
  readonly emits: 'at-once' | 'when-ready' | 'both';
  readonly fault: Fault;
}

const callerWith = (...strategies: Caller['strategy'][]): fc.Arbitrary<Caller> =>
  fc.record({
    client: fc.constantFrom('http', 'undici'),
    strategy: fc.constantFrom(...strategies),
    requests: fc.constantFrom('short', 'long-polls', 'streams'),
  });

export const programs: fc.Arbitrary<Program> = fc.constantFrom(...faults).chain(programsWith);

export function programsWith(fault: Fault): fc.Arbitrary<Program> {
  return fc.record({
    seed: fc.noShrink(fc.nat(1_000_000)),
    // Most services are small, and there one instance matters most.
    instances: fc.oneof(fc.integer({ min: 2, max: 4 }), fc.integer({ min: 2, max: 12 })),
    otherZoneMs: fc.constantFrom(0, 4, 80, 150),
    // Only these faults can cause a fail-over.
    hasStandbys: ['hangs', 'crashes', 'loses-power', 'stops'].includes(fault)
      ? fc.boolean()
      : fc.constant(false),
    check: fc.constantFrom('none', 'function', 'function', 'ttl'),
    workMs: fc.constantFrom(20, 5, 100),
    callers: fc.tuple(
      callerWith('default'),
      callerWith('round-robin', 'preferZone', 'zone-first', 'least-rtt'),
    ),
    oldEvents: fc.nat(20),
    emits: fc.constantFrom('when-ready', 'at-once', 'both'),
    fault: fc.constant(fault),
  });
}
