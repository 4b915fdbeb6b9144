/** A merge only suspects a member that another node lists as failed, so that the member can refute. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Harness } from '../../support/engine/harness.ts';
import { addressOf } from '../../support/engine/messages.ts';
import { cases } from '../../support/runner/cases.ts';
import { lives } from './lives.ts';
import type { Lives } from './lives.ts';
import { merge } from './merging.ts';

/** Of all that is said, which a node hears. */
const some = fc.array(fc.nat(), { maxLength: 20 });

function hear(node: Harness, { said }: Lives, indexes: readonly number[]): void {
  for (const index of indexes) {
    const each = said[index % said.length];
    if (each !== undefined) node.hearAndVerify('w', each.message);
  }
}

/** Who is alive to one node and has failed to the other, which knows no less of it. */
function newlyFailed(one: Harness, other: Harness): readonly string[] {
  return [...other.engine.members.values()]
    .filter(({ name, nodeState, incarnation }) => {
      const known = one.member(name);
      const isAlive = known?.nodeState === 'alive' && known.incarnation <= incarnation;
      return nodeState === 'failed' && isAlive;
    })
    .map(({ name }) => name);
}

it('a push/pull makes a member at most suspect, and never failed', async () => {
  await fc.assert(
    fc.property(lives, some, some, (told, first, second) => {
      const [one, other] = [new Harness(), new Harness({ name: 'b', advertise: addressOf('b') })];
      hear(one, told, first);
      hear(other, told, second);
      const failed = newlyFailed(one, other);
      one.clear();
      merge(one, other);
      expect(one.facts('node-failed')).toEqual([]);
      const suspected = one.facts('node-suspected').map(({ name }) => name);
      expect(suspected).toEqual(expect.arrayContaining([...failed]));
    }),
    { numRuns: cases(300) },
  );
});
