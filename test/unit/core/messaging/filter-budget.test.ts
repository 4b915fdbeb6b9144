/** The filters of the queries in one packet cause a limited amount of work. */

import { expect, it } from 'vitest';
import { codec } from '../../../../src/wire/codec.ts';
import { Harness } from '../../../support/engine/harness.ts';
import { heard } from '../../../support/engine/query-messages.ts';

/** It matches every node, and is estimated at a tenth of the budget. */
const costly = (serial: number): string => `|a{980}${serial}`;

function query(id: number, ...expressions: readonly string[]) {
  const filters = expressions.map((expression) =>
    codec.encodeFilter({ kind: 'tag', tag: 'role', expression }),
  );
  return { kind: 'user', payload: codec.encodeSerf(heard({ id, filters })) } as const;
}

const delivered = (node: Harness): number =>
  node.outputs.filter(({ kind }) => kind === 'query').length;

const serials = Array.from({ length: 30 }, (_, index) => index);

it('a node stops matching when the budget of a packet is spent, and starts again with the next', () => {
  const node = new Harness();
  node.hear('b', ...serials.map((id) => query(id, costly(id))));
  expect(delivered(node)).toBe(11);
  expect(node.engine.stats().drops['too-large']).toBe(19);
  node.advance(1);
  node.hear('b', query(100, costly(100)));
  expect(delivered(node)).toBe(12);
});

it('a node applies the budget to the filters of one query', () => {
  const node = new Harness();
  node.hear('b', query(1, ...serials.map(costly)));
  expect(delivered(node)).toBe(0);
});

it('a node counts a filter once if many queries have it', () => {
  const node = new Harness();
  node.hear('b', ...serials.map((id) => query(id, costly(0))));
  expect(delivered(node)).toBe(serials.length);
});
