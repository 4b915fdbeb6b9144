/** Encodes each event once, and shares the encoded record among all streams. */

import { encodeKey } from '../../../wire/fields.ts';
import type { MsgpackWriter } from '../../../wire/msgpack-writer.ts';
import type { AgentEvent } from '../backend.ts';
import { encodePooled, encodeValue } from '../messages.ts';
import { memberEventRecord } from '../protocol.ts';
import { rpcMember } from './members-cache.ts';

/** Any event except a query. A shared event has the same encoding for all clients, so it is encoded only once. */
export type SharedEvent = Exclude<AgentEvent, { readonly kind: 'query' }>;

export class EventCache {
  /** All streams get an event before any of them gets the next one, so only the last record is kept. */
  #last: { readonly event: SharedEvent; readonly record: Uint8Array } | undefined;

  record(event: SharedEvent): Uint8Array {
    if (this.#last?.event !== event) this.#last = { event, record: encodeEvent(event) };
    return this.#last.record;
  }
}

/** Turns an empty payload into nil, as Serf's Go agent does. Go clients print nil and an empty payload differently. */
export function payloadOf({ payload }: { readonly payload: Uint8Array }): Uint8Array | null {
  return payload.length === 0 ? null : payload;
}

const beforeCoalesce = Uint8Array.of(0x85, ...encodeKey('Coalesce'));
const beforeTime = Uint8Array.of(
  ...encodeKey('Event'),
  ...encodeKey('user'),
  ...encodeKey('LTime'),
);
const nameKey = encodeKey('Name');
const payloadKey = encodeKey('Payload');

/** Writes the same bytes as `userEventRecord`, but faster, because user events come in streams. */
const userEvent = {
  write(writer: MsgpackWriter, event: Extract<AgentEvent, { kind: 'user' }>): void {
    writer.plain(beforeCoalesce);
    writer.bool(event.coalesce);
    writer.plain(beforeTime);
    writer.uint64(event.time);
    writer.plain(nameKey);
    writer.text(event.name);
    writer.plain(payloadKey);
    writer.bytes(payloadOf(event));
  },
};

function encodeEvent(event: SharedEvent): Uint8Array {
  if (event.kind === 'user') return encodePooled(userEvent, event);
  const Members = event.members.map(rpcMember);
  return encodeValue(memberEventRecord, { Event: event.kind, Members });
}
