/**
 * Reads a user event in the form that Serf and Folkmoot write. This is only a shortcut for the most frequent message:
 * the general reader takes every other form, and reports the errors.
 */

import type { UserEventMessage } from '../model/serf-message.ts';
import { encodeHead, encodeKey } from './fields.ts';
import { serfTypes } from './message-types.ts';
import { copyBytes } from './msgpack-reader.ts';
import { decodeText } from './text.ts';

const head = encodeHead(serfTypes.userEvent, 4, 'CC');
const timeKey = encodeKey('LTime');
const nameKey = encodeKey('Name');
const payloadKey = encodeKey('Payload');

export function readUsualEvent(bytes: Uint8Array): UserEventMessage | undefined {
  const flag = tagAfter(head, bytes, 0);
  if (flag !== 0xc2 && flag !== 0xc3) return undefined;
  let at = head.length + 1;

  const timeTag = tagAfter(timeKey, bytes, at);
  const timeBytes = timeTag >= 0xcc && timeTag <= 0xce ? 1 << (timeTag - 0xcc) : 0;
  if (timeTag >= 0x80 && timeBytes === 0) return undefined;
  at += timeKey.length + 1;
  let time = timeBytes === 0 ? timeTag : 0;
  for (const end = at + timeBytes; at < end; at += 1) time = time * 256 + (bytes[at] ?? 0);

  const nameTag = tagAfter(nameKey, bytes, at);
  if (nameTag < 0xa0 || nameTag > 0xbf) return undefined;
  const nameStart = at + nameKey.length + 1;
  const nameEnd = nameStart + nameTag - 0xa0;

  const payloadTag = tagAfter(payloadKey, bytes, nameEnd);
  at = nameEnd + payloadKey.length + 1;
  let length = payloadTag - 0xa0;
  if (payloadTag === 0xda) length = (bytes[at++] ?? 0) * 256 + (bytes[at++] ?? 0);
  else if (length < 0 || length > 31) return undefined;
  if (at + length !== bytes.length) return undefined;

  const name = decodeText(bytes, nameStart, nameEnd);
  const payload = copyBytes(bytes, at, bytes.length);
  return { kind: 'user-event', time, name, payload, coalesce: flag === 0xc3 };
}

/** Returns the byte after `key`. If `key` is not at `start`, returns 0xc1, which msgpack never uses. */
function tagAfter(key: Uint8Array, bytes: Uint8Array, start: number): number {
  const { length } = key;
  for (let at = 0; at < length; at += 1) if (bytes[start + at] !== key[at]) return 0xc1;
  return bytes[start + length] ?? 0xc1;
}
