/** Writes the same bytes as `userEventRecord`. This is only a shortcut, because user events come in streams. */

import { encodeKey } from '../../../wire/fields.ts';
import { messageBytes } from '../../../wire/message-bytes.ts';
import type { AgentEvent } from '../backend.ts';
import { encodeValues } from '../messages.ts';

const keys = (...names: string[]): number[] => names.flatMap((name) => [...encodeKey(name)]);
const headWith = (flag: number): Uint8Array =>
  Uint8Array.of(0x85, ...keys('Coalesce'), flag, ...keys('Event', 'user', 'LTime'));
const plainHead = headWith(0xc2);
const coalescedHead = headWith(0xc3);

/** The bytes between the time and the payload, for the name of the last event. */
let named: { readonly name: string; readonly bytes: Uint8Array } | undefined;

/** Returns `undefined` for what the general writer must take. Records share memory, so copy one before you queue it. */
export function usualEventRecord(event: AgentEvent): Uint8Array | undefined {
  if (event.kind !== 'user') return undefined;
  const { time, name, payload } = event;
  const { length } = payload;
  if (time >>> 0 !== time) return undefined;
  if (named?.name !== name) named = { name, bytes: nameBytes(name) };
  const head = event.coalesce ? coalescedHead : plainHead;
  const timeBytes = time < 0x80 ? 0 : widthOf(time);
  const lengthBytes = length === 0 ? 0 : widthOf(length);
  const nameAt = head.length + 1 + timeBytes;
  const lengthAt = nameAt + named.bytes.length;
  const payloadAt = lengthAt + 1 + lengthBytes;

  const record = messageBytes(payloadAt + length);
  record.set(head);
  record[head.length] = timeBytes === 0 ? time : 0xcc + (timeBytes >> 1);
  for (let back = 0; back < timeBytes; back += 1) record[nameAt - 1 - back] = time >> (8 * back);
  record.set(named.bytes, nameAt);
  record[lengthAt] = lengthBytes === 0 ? 0xc0 : 0xc4 + (lengthBytes >> 1);
  for (let back = 0; back < lengthBytes; back += 1)
    record[payloadAt - 1 - back] = length >> (8 * back);
  record.set(payload, payloadAt);
  return record;
}

/** The number of bytes that follow the msgpack tag of an integer or a length. */
function widthOf(value: number): number {
  if (value < 0x100) return 1;
  return value < 0x10000 ? 2 : 4;
}

function nameBytes(name: string): Uint8Array {
  return encodeValues((writer) => {
    writer.text('Name');
    writer.text(name);
    writer.text('Payload');
  });
}
