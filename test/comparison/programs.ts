/** Draws a user's program: a service with its callers and one fault, or a deploy of a service with partitions on disks. */

import * as fc from 'fast-check';

import { deploys } from '../support/partitions/deploys.ts';
import type { Deploy } from '../support/partitions/deploys.ts';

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

/** A service whose only check is an alias. The first one follows the first instance, and each other the one before it. */
export interface Alias {
  /** It runs beside the first caller, or beside the last. */
  readonly host: 'first' | 'last';
  readonly checkName: string;
}

export type Program = CallsProgram | DeployProgram;

export interface DeployProgram {
  readonly kind: 'deploy';
  readonly seed: number;
  readonly deploy: Deploy;
}

export interface CallsProgram {
  readonly kind: 'calls';
  readonly seed: number;
  readonly instances: number;
  /** Every second instance is in another zone, with this round trip. With 0, there is one zone. */
  readonly otherZoneMs: number;
  /** Whether all instances but the first wait in maintenance until the service has no instance. */
  readonly hasStandbys: boolean;
  readonly check: 'none' | 'function' | 'ttl';
  readonly workMs: number;
  readonly callers: readonly Caller[];
  readonly aliases: readonly Alias[];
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

const seed = fc.noShrink(fc.nat(1_000_000));

const alias: fc.Arbitrary<Alias> = fc.record({
  host: fc.constantFrom('first', 'last'),
  // Services that are made from one template give their checks one name.
  checkName: fc.constantFrom('upstream', 'upstream', 'upstream', 'backend'),
});

export const programs: fc.Arbitrary<Program> = fc.oneof(
  { weight: 4, arbitrary: fc.constantFrom(...faults).chain(programsWith) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('deploy'), seed, deploy: deploys }) },
);

function programsWith(fault: Fault): fc.Arbitrary<CallsProgram> {
  return fc.record({
    kind: fc.constant('calls'),
    seed,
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
    aliases: fc.array(alias, { maxLength: 3 }),
    oldEvents: fc.nat(20),
    emits: fc.constantFrom('when-ready', 'at-once', 'both'),
    fault: fc.constant(fault),
  });
}
