/** A node forwards exactly the messages that are news to it. So all members hear them, and gossip ends. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Harness } from '../../support/engine/harness.ts';
import { alive } from '../../support/engine/messages.ts';
import { cases } from '../../support/runner/cases.ts';
import { claimOf, isStronger, pairs } from './claims.ts';

/** Some rounds of gossip, and less than any suspicion takes. */
const soonMs = 500;

it('a node forwards a message about a member only if the message is news, so gossip ends', async () => {
  await fc.assert(
    fc.property(pairs, (pair) => {
      const { known, knownAt, said, saidAt } = pair;
      // To pass on the same claim again is no fault while it is still news to others.
      fc.pre(known !== said || knownAt !== saidAt);
      const node = new Harness();
      node.hear('w', alive('w'), alive('x', knownAt));
      if (known !== 'alive') node.hearAndVerify('w', claimOf(known, knownAt));
      node.clear();
      node.hearAndVerify('w', claimOf(said, saidAt));
      node.advance(soonMs);
      const isPassedOn = node
        .sentOf(said)
        .some(({ node: about, incarnation }) => about === 'x' && incarnation === saidAt);
      expect(isPassedOn).toBe(isStronger(pair));
    }),
    { numRuns: cases(300) },
  );
});
