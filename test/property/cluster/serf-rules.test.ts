/** Once it has verified what it was told, the engine agrees with a model of Serf after any messages in any order. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Output } from '../../../src/core/output.ts';
import { evolve } from '../../../src/model/members/evolve.ts';
import type { Members } from '../../../src/model/members/evolve.ts';
import { cases } from '../../support/runner/cases.ts';
import {
  inputOf,
  receivingHarness,
  said,
  self,
  selfIp,
  scenariosOf,
  wordsOf,
} from '../../support/engine/drawn-messages.ts';
import type { Said } from '../../support/engine/drawn-messages.ts';
import type { Harness } from '../../support/engine/harness.ts';
import { ReferenceSerf } from './reference-serf.ts';

const steps = scenariosOf(said, wordsOf);

function refer(reference: ReferenceSerf, each: Said): void {
  switch (each.kind) {
    case 'alive':
      return reference.alive(each.name, each.incarnation, each.ip);
    case 'suspect':
      return reference.suspect(each.name, each.incarnation);
    case 'dead':
      return reference.dead(each.name, each.incarnation, each.isOwn ? each.name : 'w');
    case 'join':
      return reference.joinIntent(each.name, each.time);
    case 'leave':
      return reference.leaveIntent(each.name, each.time);
    case 'push-pull':
      return reference.pushPull(each.entries, each);
    default:
      return each satisfies never;
  }
}

/** Who says to be there, with which incarnation, and where. */
function claimsOf(each: Said): readonly string[] {
  const claims =
    each.kind === 'alive'
      ? [each]
      : each.kind === 'push-pull'
        ? each.entries.filter(({ state }) => state === 'alive')
        : [];
  return claims.map(({ name, incarnation, ip }) => `${name} #${incarnation} at ${ip}`);
}

/** The names that have moved when their old process went. Folkmoot keeps a claim until then, and Serf drops it. */
function movesIn(outputs: readonly Output[], { nodes }: ReferenceSerf) {
  return outputs.flatMap((output) => {
    if (output.kind !== 'fact' || output.fact.kind !== 'node-joined') return [];
    const { name, incarnation, address } = output.fact;
    const known = nodes.get(name);
    const isGone = known?.state === 'failed' || known?.state === 'left';
    const hasMoved = isGone && known.ip !== address.ip;
    return hasMoved && incarnation > known.incarnation
      ? [{ name, incarnation, ip: address.ip }]
      : [];
  });
}

function seen(
  members: ReadonlyMap<
    string,
    {
      readonly nodeState: string;
      readonly memberState: string;
      readonly incarnation: number;
      readonly statusTime: number;
      readonly ip: string;
    }
  >,
) {
  return [...members]
    .map(
      ([name, m]) =>
        `${name}: ${m.nodeState} #${m.incarnation} at ${m.ip}, ${m.memberState} @${m.statusTime}`,
    )
    .sort();
}

function referred({ nodes, members }: ReferenceSerf) {
  return [...nodes]
    .map(([name, node]) => {
      const member = members.get(name);
      const status = member === undefined ? 'none @0' : `${member.status} @${member.time}`;
      return `${name}: ${node.state} #${node.incarnation} at ${node.ip}, ${status}`;
    })
    .sort();
}

/** Serf believes a dead message at once. Folkmoot connects to the member first, so the member's port refuses. */
function refuseConnections(harness: Harness, outputs: readonly Output[]): readonly Output[] {
  const failure = { reason: 'refused', text: 'nobody listens there' } as const;
  return outputs
    .filter((output) => output.kind === 'exchange')
    .flatMap(({ exchange }) => harness.input({ kind: 'exchange-failed', exchange, failure }));
}

/** When time passes, Folkmoot checks the old address of a name that has moved. Serf suspects nobody for that. */
function ackPings(harness: Harness, outputs: readonly Output[]): void {
  for (const output of outputs) {
    if (output.kind !== 'exchange' || output.request.kind !== 'ping') continue;
    const message = { kind: 'ack', sequence: output.request.sequence, payload: null } as const;
    harness.input({ kind: 'exchange-replied', exchange: output.exchange, message });
  }
}

const claimBeforeLeave: readonly Said[] = [
  { kind: 'alive', name: 'x', incarnation: 1, ip: '10.0.0.7' },
  { kind: 'alive', name: 'x', incarnation: 2, ip: '10.0.0.8' },
  { kind: 'dead', name: 'x', incarnation: 1, isOwn: true },
];

it('apart from the safeguards that Folkmoot adds, any messages in any order give the same members as in Serf', async () => {
  await fc.assert(
    fc.property(steps, ({ list }) => {
      // No probe begins in the few milliseconds that pass.
      const harness = receivingHarness({ probeIntervalMs: 1e9, probeTimeoutMs: 1 });
      const reference = new ReferenceSerf(self, selfIp);
      const claims = new Set<string>();
      for (const each of list) {
        for (const claim of claimsOf(each)) claims.add(claim);
        const outputs = [...harness.input(inputOf(each))];
        if (each.kind === 'dead') outputs.push(...refuseConnections(harness, outputs));
        if (each.kind === 'leave' && each.name === self) {
          // Serf refutes at once, and Folkmoot after a probe timeout.
          harness.now += 1;
          ackPings(harness, harness.input({ kind: 'timer' }));
        }
        refer(reference, each);
        for (const { name, incarnation, ip } of movesIn(outputs, reference)) {
          expect(claims).toContain(`${name} #${incarnation} at ${ip}`);
          reference.alive(name, incarnation, ip, true);
        }
        expect(seen(harness.engine.members)).toEqual(referred(reference));
        expect(harness.engine.stats().memberTime).toBe(reference.clock);
      }
    }),
    { numRuns: cases(3_000), examples: [[{ list: claimBeforeLeave }]] },
  );
});

it('the facts that a node reports add up to its member list after every message', async () => {
  await fc.assert(
    fc.property(steps, ({ list }) => {
      const harness = receivingHarness();
      const folded: Members = new Map();
      const foldAndCompare = (outputs: readonly Output[]): void => {
        for (const output of outputs) {
          if (output.kind === 'fact') evolve(folded, output.fact);
        }
        expect(folded).toEqual(new Map(harness.engine.members));
      };
      foldAndCompare(harness.outputs);
      for (const each of list) foldAndCompare(harness.input(inputOf(each)));
    }),
    { numRuns: cases(500) },
  );
});
