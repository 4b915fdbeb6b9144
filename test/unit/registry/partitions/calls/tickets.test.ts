/** A ticket is input from the network. */

import { expect, it } from 'vitest';

import {
  addresseeOf,
  encodeTicket,
  parseTicket,
  ticketLengthMax,
} from '../../../../../src/registry/partitions/calls/tickets.ts';
import type { Ticket } from '../../../../../src/registry/partitions/calls/tickets.ts';
import { shortHashOf } from '../../../../../src/registry/partitions/claims/peers.ts';

const ticket: Ticket = {
  kind: 'write',
  partition: 3,
  to: addresseeOf('kv', 'ä &'),
  asked: ['ä &', 'b_c'].map(shortHashOf),
  id: crypto.randomUUID(),
};
const changed = (fields: object) => encodeTicket({ ...ticket, ...fields });

it('a ticket fits into a header or a URL, whatever the nodes are called', () => {
  expect(encodeTicket(ticket)).toMatch(/^[\w-]+$/);
  expect(parseTicket(encodeTicket(ticket))).toEqual(ticket);
});

it('names an instance together with its service, in any spelling', () => {
  expect(addresseeOf('KV', 'ä &')).toBe(ticket.to);
  expect([addresseeOf('log', 'ä &'), addresseeOf('kv', 'b')]).not.toContain(ticket.to);
});

it('a ticket that has lost its end is refused, or has another id', async () => {
  const text = encodeTicket(ticket);
  const ids = Array.from(text, async (_, length) => parseTicket(text.slice(0, length)).id);
  expect(await Promise.allSettled(ids)).not.toContainEqual({
    status: 'fulfilled',
    value: ticket.id,
  });
});

it.each([
  ['nothing', undefined],
  ['an object with a length', { length: 5e7 }],
  ['any text', 'nonsense'],
  ['too long', changed({ id: 'x'.repeat(ticketLengthMax) })],
  ['with a line break in its id', changed({ id: 'a\r\nb' })],
  ['of an unknown kind', changed({ kind: 'drop' })],
  ['without an addressee', changed({ to: '' })],
  ['without a partition', changed({ partition: -1 })],
  ['without a list of nodes', changed({ asked: [] })],
])('a ticket that is %s is refused', (_, text) => {
  expect(() => parseTicket(text)).toThrow(expect.objectContaining({ code: 'ERR_OPTION' }));
});
