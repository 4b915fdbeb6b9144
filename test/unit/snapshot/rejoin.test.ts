/** Which members of its snapshot a restarted node tries to join, and in which order. */

import { expect, it } from 'vitest';
import { seededRandom } from '../../../src/utils/random.ts';
import { rejoinTargets } from '../../../src/snapshot/rejoin.ts';
import { at } from '../../support/snapshot/snapshot-fixture.ts';

const nodes = new Map(Array.from({ length: 20 }, (_, index) => [`n${index}`, at(index)]));
const failed = new Map<string, ReturnType<typeof at>>();

it('the rejoin list names every member of the snapshot but this node, each with its address', () => {
  const targets = rejoinTargets({ nodes, failed }, { self: 'n7', random: seededRandom(1) });
  const named = targets.toSorted((a, b) => a.port - b.port);
  const others = [...nodes].filter(([name]) => name !== 'n7');
  expect(named).toEqual(others.map(([name, address]) => ({ name, ...address })));
});

it('the rejoin list has a different order on each node', () => {
  const [one, other] = [1, 2].map((seed) => {
    return rejoinTargets({ nodes, failed }, { self: 'n7', random: seededRandom(seed) });
  });
  expect(one).not.toEqual(other);
});

it('the rejoin list names nobody if this node was alone', () => {
  const alone = { nodes: new Map([['n7', at(7)]]), failed };
  expect(rejoinTargets(alone, { self: 'n7', random: Math.random })).toEqual([]);
});

it('the rejoin list names the failed members last, the most recent first', () => {
  const state = {
    nodes: new Map([['live', at(1)]]),
    failed: new Map([
      ['earlier', at(2)],
      ['later', at(3)],
    ]),
  };
  const targets = rejoinTargets(state, { self: 'n7', random: Math.random });
  expect(targets.map(({ name }) => name)).toEqual(['live', 'later', 'earlier']);
});
