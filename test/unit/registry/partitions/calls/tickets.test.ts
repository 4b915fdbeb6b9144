/** A ticket is input from the network. */

import { expect, it } from 'vitest';

import {
  encodeTicket,
  parseTicket,
  ticketLengthMax,
} from '../../../../../src/registry/partitions/calls/tickets.ts';
import type { Ticket } from '../../../../../src/registry/partitions/calls/tickets.ts';

const ticket: Ticket = {
  kind: 'write',
  id: '1',
  service: 'kv',
  partition: 3,
  to: 'ä &',
  asked: ['ä &'],
};
const changed = (fields: object) => encodeTicket({ ...ticket, ...fields });

it('a ticket fits into a header or a URL, whatever the nodes are called', () => {
  expect(encodeTicket(ticket)).toMatch(/^[\w-]+$/);
  expect(parseTicket(encodeTicket(ticket))).toEqual(ticket);
});

it.each([
  ['nothing', undefined],
  ['an object with a length', { length: 5e7 }],
  ['no JSON', 'nonsense'],
  ['null', Buffer.from('null').toString('base64url')],
  ['too long', changed({ id: 'x'.repeat(ticketLengthMax) })],
  ['with a line break in its id', changed({ id: 'a\r\nb' })],
  ['of an unknown kind', changed({ kind: 'drop' })],
  ['without a service', changed({ service: 7 })],
  ['without a partition', changed({ partition: '3' })],
  ['without a list of nodes', changed({ asked: 'abc' })],
])('a ticket that is %s is refused', (_, text) => {
  expect(() => parseTicket(text)).toThrow(expect.objectContaining({ code: 'ERR_OPTION' }));
});
