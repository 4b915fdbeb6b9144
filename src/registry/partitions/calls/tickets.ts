/** The formats of a ticket and its receipt. Both fit into a header or a URL. */

import { optionError } from '../../../options/option-error.ts';
import { isObject, isStrings } from '../../../utils/is-object.ts';
import type { ServiceInstance } from '../../api.ts';
import type { AskContext, AskHolder } from '../api.ts';

/** A `catch-up` repeats a write, and asks for a `sync`. A `sync` ticket brings data. `acquire` sends `read` tickets. */
const kinds = ['write', 'read', 'catch-up', 'sync'] as const;

export interface Ticket {
  readonly kind: (typeof kinds)[number];
  /** Random, and new for each request, so that no other request's receipt counts. */
  readonly id: string;
  readonly service: string;
  readonly partition: number;
  /** The key of the instance that may answer. If another one has got its address, one copy must not count twice. */
  readonly to: string;
  /** The nodes of all holders that the sender knows. */
  readonly asked: readonly string[];
}

export interface Receipt {
  /** That of the ticket. */
  readonly id: string;
  /** How many of the asked nodes must answer, for this answer to count. */
  readonly quorum: number;
  /** Which group of disks has answered. Missing if any copy serves. */
  readonly group?: GroupVersion | undefined;
}

export interface GroupVersion {
  readonly cluster: string;
  readonly era: number;
  readonly epoch: number;
}

/** A ticket comes from the network, so a longer one is refused unread. */
export const ticketLengthMax = 65_536;
const receiptPattern = /^([\w-]+)\.(\d+)(?:\.(\w+)\.(\d+)\.(-?\d+))?$/;

export function encodeTicket(ticket: Ticket): string {
  return Buffer.from(JSON.stringify(ticket)).toString('base64url');
}

export function encodeReceipt({ id, quorum, group }: Receipt): string {
  if (group === undefined) return `${id}.${quorum}`;
  return `${id}.${quorum}.${group.cluster}.${group.era}.${group.epoch}`;
}

export function parseTicket(text: unknown): Ticket {
  const ticket = decode(text);
  if (isTicket(ticket)) return ticket;
  throw optionError('ticket', text, 'Give the string that ask has got, unchanged.');
}

/** Calls the program's transport. Rejects unless the holder has run `answer` for this very ticket. */
export async function askWith<T>(
  ask: AskHolder<T>,
  holder: ServiceInstance,
  ticket: Ticket,
  { signal, abort }: Omit<AskContext, 'ticket'>,
): Promise<{ readonly receipt: Receipt; readonly value: T }> {
  const answer = await ask(holder, { ticket: encodeTicket(ticket), signal, abort });
  const receipt = isObject(answer) ? parseReceipt(answer.receipt) : undefined;
  if (receipt?.id === ticket.id) return { receipt, value: answer.value };
  const remedy = "Return the receipt that the holder's answer has given for this ticket.";
  throw optionError('the result of ask', answer, remedy);
}

function decode(text: unknown): unknown {
  if (typeof text !== 'string' || text.length > ticketLengthMax) return undefined;
  try {
    return JSON.parse(Buffer.from(text, 'base64url').toString());
  } catch {
    return undefined;
  }
}

function isTicket(fields: unknown): fields is Ticket {
  if (!isObject(fields)) return false;
  const { kind, id, service, partition, to, asked } = fields;
  // The receipt repeats the id, and may go into a header.
  const hasId = typeof id === 'string' && /^[\w-]+$/.test(id);
  const hasAddress = isStrings([service, to]) && Number.isSafeInteger(partition);
  return hasId && hasAddress && kinds.some((known) => known === kind) && isStrings(asked);
}

function parseReceipt(text: unknown): Receipt | undefined {
  const match = typeof text === 'string' ? receiptPattern.exec(text) : null;
  if (match === null) return undefined;
  const [, id = '', quorum, cluster, era, epoch] = match;
  if (cluster === undefined) return { id, quorum: Number(quorum) };
  return { id, quorum: Number(quorum), group: { cluster, era: Number(era), epoch: Number(epoch) } };
}
