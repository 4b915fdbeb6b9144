/** A query is only answered if its question is exactly what was sent. Otherwise it keeps its id, for FORMERR. */

import { encode } from 'dns-packet';
import { expect, it } from 'vitest';
import { queryBytesMax } from '../../../../src/ports/dns/dns-limits.ts';
import { readQuery } from '../../../../src/ports/dns/read-query.ts';

const asking = (name: string): Buffer =>
  Buffer.from(`000700000001000000000000${name}00010001`, 'hex');
const plain = asking('016100');
const question = { name: 'a', type: 'A' } as const;

it.each([
  ['a dot in a label', asking('03612e6200')],
  ['a label that is only a dot', asking('012e00')],
  ['invalid UTF-8', asking('01ff00')],
  ['a pointer into the header', asking('0161c004')],
  ['a pointer to itself', asking('c00c')],
  ['two questions', encode({ id: 7, questions: [question, question] })],
  ['more records than it contains', Buffer.from(plain).fill(0xff, 6, 12)],
  ['too many bytes', Buffer.concat([plain, Buffer.alloc(queryBytesMax)])],
])('the DNS parser finds no question in a query with %s', (_, bytes) => {
  expect(readQuery(bytes)).toMatchObject({ id: 7, question: undefined });
});

it.each([
  ['016100', 'a'],
  ['00', ''],
  ['02c3a4014200', 'ä.B'],
])('the DNS parser reads the name %s as "%s"', (hex, name) => {
  expect(readQuery(asking(hex))?.question).toEqual({ name, type: 1, class: 1 });
});
