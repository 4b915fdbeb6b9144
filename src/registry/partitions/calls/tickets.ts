/** The formats of a ticket and its receipt. Both fit into a header or a URL. */

import { FolkmootError } from '../../../model/error.ts';
import { nameKey } from '../../../model/services/service.ts';
import { optionError } from '../../../options/option-error.ts';
import { isObject } from '../../../utils/is-object.ts';
import type { ServiceInstance } from '../../api.ts';
import type { AskContext, AskHolder } from '../api.ts';
import { shortHashOf } from '../claims/peers.ts';

export interface Ticket {
  /** A `catch-up` repeats a write, and asks for a `sync`. A `sync` ticket brings data. `acquire` sends `read` tickets. */
  readonly kind: 'write' | 'read' | 'catch-up' | 'sync';
  readonly partition: number;
  /** The `addresseeOf` the instance that may answer. If another one has got its address, one copy must not count twice. */
  readonly to: string;
  /** The nodes of all holders that the sender knows, as groups name them. */
  readonly asked: readonly string[];
  /** Random, and new for each request, so that no other request's receipt counts. */
  readonly id: string;
}

export interface Receipt {
  /** That of the ticket. */
  readonly id: string;
  /** How many of the asked nodes must answer, for this answer to count. */
  readonly quorum: number;
  /** Whether the holder has read a value. JSON leaves out `undefined`, so a missing one alone proves nothing. */
  readonly hasValue?: boolean | undefined;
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
/** The id comes last, so that the receipt for a ticket that has lost its end does not count. */
const ticketPattern = /^(write|read|catch-up|sync)_(\d+)_([\da-z]+)_(\w+)_([\da-z-]+)$/;
const receiptPattern = /^([\w-]+)\.(\d+)(v?)(?:\.(\w+)\.(\d+)\.(-?\d+))?$/;

export function addresseeOf(service: string, key: string): string {
  return shortHashOf(nameKey(service) + key);
}

export function encodeTicket({ kind, partition, to, asked, id }: Ticket): string {
  return `${kind}_${partition}_${to}_${asked.join('_')}_${id}`;
}

export function encodeReceipt({ id, quorum, hasValue, group }: Receipt): string {
  const start = `${id}.${quorum}${hasValue ? 'v' : ''}`;
  return group === undefined ? start : `${start}.${group.cluster}.${group.era}.${group.epoch}`;
}

export function parseTicket(text: unknown): Ticket {
  const isShort = typeof text === 'string' && text.length <= ticketLengthMax;
  const match = isShort ? ticketPattern.exec(text) : null;
  if (match === null)
    throw optionError('ticket', text, 'Give the string that ask has got, unchanged.');
  const [, named, partition, to = '', asked = '', id = ''] = match;
  const kind = named as Ticket['kind']; // The pattern admits no other.
  return { kind, partition: Number(partition), to, asked: asked.split('_'), id };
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
  if (receipt?.id !== ticket.id)
    throw askError("no receipt for its ticket. Return the receipt of the holder's answer.");
  // The caller would take the holder for one without records.
  if (receipt.hasValue && answer.value === undefined)
    throw askError("a receipt without its value. Return both parts of the holder's answer.");
  return { receipt, value: answer.value };
}

function askError(text: string): Error {
  return new FolkmootError('ERR_OPTION', `ask has returned ${text}`, { option: 'ask' });
}

function parseReceipt(text: unknown): Receipt | undefined {
  const match = typeof text === 'string' ? receiptPattern.exec(text) : null;
  if (match === null) return undefined;
  const [, id = '', quorum, valueMark, cluster, era, epoch] = match;
  const group = cluster ? { cluster, era: Number(era), epoch: Number(epoch) } : undefined;
  return { id, quorum: Number(quorum), hasValue: valueMark === 'v', group };
}
