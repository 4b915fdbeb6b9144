/** Any order and any repetition of the same messages ends in the same state, on all nodes. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Harness } from '../../support/engine/harness.ts';
import { cases } from '../../support/runner/cases.ts';
import { lives } from './lives.ts';
import type { End, Lives } from './lives.ts';

/** What comes first, by number: anything, in any order, any number of times. */
const orders = fc.array(fc.nat(), { maxLength: 40, size: 'max' });

const histories = fc.record({ told: lives, orders: fc.tuple(orders, orders) }).map((drawn) => {
  const { told, orders: drawnOrders } = drawn;
  const heard = drawnOrders.map((order) =>
    order.map((index) => told.said[index % told.said.length]),
  );
  const lines = [
    'it is said:',
    ...told.said.map(({ text }) => `  ${text}`),
    ...heard.map(
      (order, node) =>
        `node ${node + 1} first hears: ${order.map((each) => each?.text).join(', ')}`,
    ),
  ];
  return { told, heard, [fc.toStringMethod]: () => lines.join('\n') };
});

/** Gossip repeats itself: who hears everything over and over soon hears nothing new. */
const roundsMax = 4;

function hearAll(node: Harness, { said }: Lives): void {
  for (let round = 0; round < roundsMax; round += 1) {
    const outputs = said.flatMap(({ message }) => node.hearAndVerify('w', message));
    if (!outputs.some(({ kind }) => kind === 'fact')) return;
  }
  throw new Error(`the same messages are still news after ${roundsMax} rounds`);
}

function seenBy(node: Harness): ReadonlyMap<string, End> {
  const members = [...node.engine.members.values()].filter(({ name }) => name !== 'a');
  return new Map(
    members.map(({ name, status, incarnation, statusTime, tags }) => {
      const role = status === 'alive' ? tags.get('role') : undefined;
      return [name, { status, incarnation, statusTime, role } as End];
    }),
  );
}

it('the same messages give the same members, in any order and with any repeats', async () => {
  await fc.assert(
    fc.property(histories, ({ told, heard }) => {
      for (const order of heard) {
        const node = new Harness();
        for (const each of order) if (each !== undefined) node.hearAndVerify('w', each.message);
        hearAll(node, told);
        expect(seenBy(node)).toEqual(told.ends);
      }
    }),
    { numRuns: cases(500) },
  );
});
