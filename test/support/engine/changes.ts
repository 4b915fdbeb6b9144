/** Drawn changes of two members, played on a real engine: the facts of each change, and the lists around it. */

import * as fc from 'fast-check';
import type { Fact } from '../../../src/model/members/fact.ts';
import type { Member } from '../../../src/model/members/member.ts';
import { addressOf, aliveWith, crowd } from './messages.ts';
import { Harness } from './harness.ts';

const action = fc.record({
  name: fc.constantFrom('x', 'x', 'y'),
  does: fc.constantFrom(
    'runs',
    'runs',
    'runs',
    'is suspected',
    'dies',
    'dies',
    'leaves',
    'is pruned',
  ),
  role: fc.constantFrom('web', 'web', 'db'),
  port: fc.constantFrom(1, 1, 1, 2),
});

type Action = typeof action extends fc.Arbitrary<infer Drawn> ? Drawn : never;

export const actions = fc.array(action, { minLength: 6, maxLength: 24, size: 'max' });

export interface Change {
  readonly name: string;
  readonly at: number;
  readonly facts: readonly Fact[];
  /** The member's records, if it is listed. */
  readonly before: Member | undefined;
  readonly after: Member | undefined;
}

type Present = Member & { readonly status: 'alive' | 'suspect' | 'leaving' };

export function isPresent(member: Member | undefined): member is Present {
  return member !== undefined && member.status !== 'failed' && member.status !== 'left';
}

export function changesOf(scenario: readonly Action[]): Change[] {
  const harness = Harness.withPeers({ deadNodeReclaimMs: 1, probeIntervalMs: 1e7 });
  // In a smaller cluster, a suspicion takes no confirmations.
  harness.meet(...crowd(3));
  return scenario.map(({ name, does, role, port }, index) => {
    const listed = (): Member | undefined => harness.status(name) && harness.member(name);
    harness.advance(2);
    harness.clear();
    const before = listed();
    const incarnation = index + 1;
    if (does === 'runs') {
      const address = isPresent(before) ? before : { ...addressOf(name), port };
      harness.hear('w', aliveWith(name, { incarnation, role, address }));
    } else if (does === 'is suspected')
      harness.hear('w', { kind: 'suspect', node: name, incarnation, from: `m${index}` });
    else if (does === 'dies') harness.kill(name, incarnation);
    else if (before !== undefined) {
      const prune = does === 'is pruned' && before.status === 'left';
      harness.hear('w', { kind: 'leave-intent', node: name, time: incarnation, prune });
    }
    const facts = harness.outputsOf('fact').map(({ fact }) => fact);
    return { name, at: harness.now, facts, before, after: listed() };
  });
}
