/** A refutation beats the suspicion that it answers and all older ones, and no newer one. */

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { transition } from 'xstate';
import { nodeMachine } from '../../../src/machines/index.ts';
import type { Member } from '../../../src/model/members/member.ts';
import { Harness } from '../../support/engine/harness.ts';
import { addressOf, alive } from '../../support/engine/messages.ts';
import { cases } from '../../support/runner/cases.ts';
import { claimOf, isStronger, pairs } from './claims.ts';
import type { Pair } from './claims.ts';
import { merge } from './merging.ts';

const stateOf = { alive: 'alive', suspect: 'suspect', dead: 'failed' } as const;

/** The stronger one stands; only if that is the new one there is something to tell. */
function outcomeOf(pair: Pair) {
  const isTold = isStronger(pair);
  const [claimed, at] = isTold ? [pair.said, pair.saidAt] : [pair.known, pair.knownAt];
  return { nodeState: stateOf[claimed], at, isTold };
}

describe('when a message contradicts the known state of a node', () => {
  it('the later one in the order of SWIM wins, and the other changes nothing', async () => {
    await fc.assert(
      fc.property(pairs, (pair) => {
        const node = new Harness();
        node.hear('w', alive('x', pair.knownAt));
        if (pair.known !== 'alive') node.hearAndVerify('w', claimOf(pair.known, pair.knownAt));
        const outputs = node.hearAndVerify('v', claimOf(pair.said, pair.saidAt));
        const isTold = outputs.some(({ kind }) => kind === 'fact');
        const { nodeState, incarnation: at } = node.member('x') ?? {};
        expect({ nodeState, at, isTold }).toEqual(outcomeOf(pair));
      }),
      { numRuns: cases(500) },
    );
  });

  it('the exported nodeMachine makes the same decision', async () => {
    await fc.assert(
      fc.property(pairs, (pair) => {
        const state = nodeMachine.resolveState({
          value: stateOf[pair.known],
          context: { incarnation: pair.knownAt },
        });
        const { saidAt } = pair;
        const events = {
          alive: { type: 'alive', incarnation: saidAt, addressChanged: false, mayMove: false },
          suspect: { type: 'suspect', incarnation: saidAt, isNewAccuser: false },
          dead: { type: 'dead', incarnation: saidAt, isOwn: false },
        } as const;
        const [next, actions] = transition(nodeMachine, state, events[pair.said]);
        const { value, context } = next;
        const isTold = actions.length > 0;
        expect({ nodeState: value, at: context.incarnation, isTold }).toEqual(outcomeOf(pair));
      }),
      { numRuns: cases(500) },
    );
  });
});

/** What others wrongly say of a node that is there. */
type Accusation =
  | { readonly kind: 'suspect' | 'dead'; readonly incarnation: number; readonly from: string }
  | { readonly kind: 'leave-intent'; readonly time: number };

const accusation: fc.Arbitrary<Accusation> = fc.oneof(
  fc.record({
    kind: fc.constantFrom('suspect' as const, 'dead' as const),
    incarnation: fc.integer({ min: 0, max: 9 }),
    from: fc.constantFrom('v', 'w', 'x'),
  }),
  fc.record({ kind: fc.constant('leave-intent' as const), time: fc.integer({ min: 0, max: 9 }) }),
);

/** A node waits for one probe timeout before it refutes a leave intent. */
const refutationDelayMs = 500;

function accuse(node: Harness, said: Accusation): void {
  if (said.kind === 'leave-intent') node.hear('w', { ...said, node: 'x', prune: false });
  else node.hearAndVerify('w', { ...said, node: 'x' });
}

/** Whether what a node says of itself is newer than an accusation. */
function isAnswered(said: Accusation, own: Member | undefined): boolean {
  if (own === undefined) return false;
  if (said.kind === 'leave-intent') return own.statusTime > said.time;
  return own.incarnation > said.incarnation;
}

describe('a running node, whatever it is accused of,', () => {
  const self = { name: 'x', advertise: addressOf('x') };

  it('is alive again for all who hear its refutation', async () => {
    await fc.assert(
      fc.property(fc.array(accusation, { maxLength: 8 }), fc.nat(8), (accusations, first) => {
        const [accused, other] = [new Harness(self), new Harness()];
        merge(other, accused);
        // Some it hears before the other one does.
        for (const said of accusations.slice(0, first)) accuse(accused, said);
        for (const said of accusations) accuse(other, said);
        for (const said of accusations) accuse(accused, said);
        accused.advance(refutationDelayMs);
        merge(accused, other);
        merge(other, accused);
        const own = accused.member('x');
        expect(other.member('x')).toMatchObject({ status: 'alive', incarnation: own?.incarnation });
        expect(accusations.filter((said) => !isAnswered(said, own))).toEqual([]);
      }),
      { numRuns: cases(200) },
    );
  });

  it('refutes after a restart too, with or without its earlier state', async () => {
    await fc.assert(
      fc.property(
        fc.array(accusation, { maxLength: 8 }),
        fc.boolean(),
        (accusations, hasMemory) => {
          const [first, other] = [new Harness(self), new Harness()];
          for (const said of accusations) accuse(first, said);
          first.advance(refutationDelayMs);
          merge(other, first);
          const { incarnation: last = 0 } = first.member('x') ?? {};
          // Nobody but the dead process could have answered this one.
          other.hearAndVerify('w', { kind: 'dead', node: 'x', incarnation: last, from: 'w' });
          const resume = first.engine.checkpoint();
          const second = new Harness({ ...self, ...(hasMemory ? { resume } : {}) });
          if (!hasMemory) merge(second, other);
          merge(other, second);
          expect(other.member('x')).toMatchObject({
            status: 'alive',
            incarnation: second.member('x')?.incarnation,
          });
          expect(second.member('x')?.incarnation).toBeGreaterThan(last);
        },
      ),
      { numRuns: cases(200) },
    );
  });
});
