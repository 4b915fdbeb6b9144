/** Reads and writes the names in catalogue messages: the names of members and the ids of service instances. */

import { limits } from './limits.ts';
import type { MsgpackReader } from './msgpack-reader.ts';
import type { MsgpackWriter } from './msgpack-writer.ts';
import { textBytes } from './text.ts';
import { assertSendable, wireErrors } from './wire-error.ts';

export function readName(reader: MsgpackReader): string {
  const name = reader.textAtMost(limits.catalogueNameBytesMax);
  if (name === '') throw wireErrors.malformed;
  return name;
}

export function writeName(writer: MsgpackWriter, name: string): void {
  const bytes = textBytes(name);
  const isSendable = bytes > 0 && bytes <= limits.catalogueNameBytesMax;
  assertSendable(isSendable, `a name of ${name.length} characters`);
  writer.text(name);
}
