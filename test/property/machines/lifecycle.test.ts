/** After any messages in any order, the lifecycle machine agrees with a running node. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { lifecycleMachine } from '../../../src/machines/index.ts';
import type { PacketMessage } from '../../../src/model/messages/message.ts';
import { changesOf } from '../../../scripts/tables/state-diagram.ts';
import { cases } from '../../support/runner/cases.ts';
import {
  anybody,
  inputOf,
  messageOf,
  names,
  packetOf,
  said,
  scenariosOf,
  wordsOf,
} from '../../support/engine/drawn-messages.ts';
import type { Claim, Said } from '../../support/engine/drawn-messages.ts';
import { Twins } from './twins.ts';

/** What no node may say, and nobody listens to. */
const nonsense = {
  'a claim without versions': (name: string) => ({ ...aliveOf(name), versions: null }),
  'a claim from nowhere': (name: string) => ({ ...aliveOf(name), address: Uint8Array.of(1, 2, 3) }),
  'a claim with too many tags': (name: string) => ({ ...aliveOf(name), meta: new Uint8Array(600) }),
  'a leave in a far future': (name: string) => messageOf({ kind: 'leave', name, time: 2 ** 40 }),
  'a join in a far future': (name: string) => messageOf({ kind: 'join', name, time: 2 ** 40 }),
  'a suspicion by a name without end': (name: string) => {
    return { kind: 'suspect', node: name, incarnation: 9, from: 'w'.repeat(10_000) };
  },
} satisfies Record<string, (name: string) => PacketMessage>;

function aliveOf(name: string) {
  const claim = { kind: 'alive', name, incarnation: 9, ip: '10.0.0.7' } as const;
  return messageOf(claim) as Extract<PacketMessage, { readonly kind: 'alive' }>;
}

type Step =
  | Said
  /** In one packet, of which the engine reads deaths last. */
  | { readonly kind: 'together'; readonly claims: readonly Claim[] }
  | { readonly kind: 'nonsense'; readonly what: keyof typeof nonsense; readonly name: string }
  /** Newer than all that is known, whatever that is by then. */
  | { readonly kind: 'news'; readonly of: Claim['kind']; readonly name: string }
  | { readonly kind: 'force-leave'; readonly name: string; readonly prune: boolean }
  | { readonly kind: 'wait'; readonly ms: number };

const anyClaim = said.filter((each): each is Claim => each.kind !== 'push-pull');
const pruned = fc.record({
  kind: fc.constant('leave' as const),
  name: fc.constantFrom(...names),
  time: fc.integer({ min: 0, max: 12 }),
  prune: fc.constant(true),
});

const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 12, arbitrary: said },
  { weight: 2, arbitrary: pruned },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant('together' as const),
      claims: fc.array(anyClaim, { minLength: 2, maxLength: 4 }),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({
      kind: fc.constant('nonsense' as const),
      what: fc.constantFrom(...(Object.keys(nonsense) as (keyof typeof nonsense)[])),
      name: fc.constantFrom(...names),
    }),
  },
  {
    weight: 6,
    arbitrary: fc.record({
      kind: fc.constant('news' as const),
      of: fc.constantFrom('alive', 'suspect', 'dead', 'join', 'leave'),
      name: fc.constantFrom(...names),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      kind: fc.constant('force-leave' as const),
      name: anybody,
      prune: fc.boolean(),
    }),
  },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant('wait' as const),
      ms: fc.constantFrom(50, 1_000, 5_000, 20_000),
    }),
  },
);

function format(each: Step): string {
  if (each.kind === 'together') return each.claims.map(wordsOf).join(', and ');
  if (each.kind === 'nonsense') return `${each.what} of ${each.name}`;
  if (each.kind === 'news') return `news: ${each.of} ${each.name}`;
  if (each.kind === 'force-leave') {
    return `force-leave ${each.name}${each.prune ? ', prune' : ''}`;
  }
  return each.kind === 'wait' ? `wait ${each.ms} ms` : wordsOf(each);
}

/** Short, and in each order: who is forgotten by SWIM first, and who by Serf. */
const timeouts = fc.record({
  gossipToTheDeadMs: fc.constantFrom(3_000, 12_000),
  reconnectTimeoutMs: fc.constantFrom(4_000, 30_000),
  tombstoneTimeoutMs: fc.constantFrom(4_000, 30_000),
  recentIntentTimeoutMs: fc.constantFrom(3_000, 60_000),
  deadNodeReclaimMs: fc.constantFrom(0, 2_000),
});

function deathsLast(claims: readonly Claim[]): readonly Claim[] {
  return claims.toSorted(
    (one, other) => Number(one.kind === 'dead') - Number(other.kind === 'dead'),
  );
}

/** Some seventy take every arrow of the diagram, whatever the seed. */
const runs = Math.max(100, cases(250));
const timeoutMs = 240 * Math.max(1_000, runs);

/** Says a step to both. */
function take(twins: Twins, each: Step): void {
  if (each.kind === 'together') {
    twins.say(packetOf(each.claims.map(messageOf)), deathsLast(each.claims));
  } else if (each.kind === 'nonsense') {
    twins.say(packetOf([nonsense[each.what](each.name)]), []);
  } else if (each.kind === 'news') {
    const newest = twins.newest(each.of, each.name);
    twins.say(inputOf(newest), [newest]);
  } else if (each.kind === 'force-leave') {
    twins.forceLeave(each.name, each.prune);
  } else if (each.kind === 'wait') {
    twins.wait(each.ms);
  } else {
    twins.say(inputOf(each), [each]);
  }
}

it(
  'lifecycleMachine has the status that a node lists, given verified verdicts and no alive message that a tombstone covers',
  async () => {
    const taken = new Set<string>();
    const arrow = (from: string, to: string, event: string): string => `${from} > ${to} : ${event}`;
    await fc.assert(
      fc.property(timeouts, scenariosOf(step, format, 'max'), (given, { list }) => {
        const twins = new Twins(given, (...change) => taken.add(arrow(...change)));
        for (const each of list) {
          take(twins, each);
          expect(twins.decided, format(each)).toEqual(twins.known);
          twins.verify();
          expect(twins.decided, `${format(each)}, verified`).toEqual(twins.known);
        }
      }),
      { numRuns: runs },
    );
    const drawn = changesOf(lifecycleMachine).map(({ from, to, event }) => arrow(from, to, event));
    expect([...taken].toSorted()).toEqual([...new Set(drawn)].toSorted());
  },
  timeoutMs,
);
