/** UDP packets, plain, labelled, encrypted, compressed and compound, down to the messages of Serf in them. */

import { codec } from '../../../src/wire/codec.ts';
import { limits } from '../../../src/wire/limits.ts';
import { openPacket } from '../../../src/wire/packet.ts';
import { protocolWords } from '../dictionary.ts';
import { assertThat } from '../fuzz-target.ts';
import type { FuzzTarget } from '../fuzz-target.ts';
import { hexOf, unwrapped, wrapped } from '../vectors.ts';
import { wrapPacket } from '../wrapping.ts';

const me = { name: 'node-a', tags: new Map([['role', 'web']]) };

export const target: FuzzTarget = {
  name: 'packet',
  bytesMax: 1_400,
  dictionary: protocolWords,
  seeds() {
    const messages = hexOf('memberlist-messages', 'hex');
    return [
      ...messages.map(unwrapped),
      ...messages.flatMap((bytes) => [4, 0x1c, 0x27, 0x4f, 0xbf].map((how) => wrapped(how, bytes))),
      ...hexOf('memberlist-packets', 'hex', 'innerHex').map(unwrapped),
      ...hexOf('memberlist-compound', 'hex').map(unwrapped),
      ...hexOf('capture-plain', 'hex').map(unwrapped),
      ...hexOf('capture-encrypted', 'hex').map((bytes) => wrapped(2, bytes)),
      ...hexOf('lzw-decode-edge', 'lzwHex').map((bytes) => wrapped(0, compressed(bytes))),
    ];
  },
  run(input) {
    const { bytes, security } = wrapPacket(input);
    const { messages, drops } = openPacket(bytes, security);
    assertThat(messages.length + drops.length <= limits.packetPartsMax + 1, 'too many parts');
    for (const message of messages) {
      // What was read can be written: nodes pass on what they hear.
      assertThat(codec.encode(message).length > 0, 'nothing was written');
      if (message.kind === 'user') codec.decodeSerf(message.payload);
      if (message.kind === 'alive') readAlive(message.meta, message.address);
      if (message.kind === 'ack' && message.payload !== null) {
        codec.decodeCoordinate(message.payload);
      }
      if (message.kind === 'user') codec.matchesFilters([message.payload], me);
    }
  },
};

function readAlive(meta: Uint8Array | null, address: Uint8Array | null): void {
  const { tags } = codec.readMeta(meta);
  codec.encodeTags(tags);
  const ip = codec.ipText(address ?? new Uint8Array(0));
  if (ip !== undefined) assertThat(codec.ipBytes(ip).length > 0, 'an address without bytes');
}

/** LZW inside a compress message. */
function compressed(lzw: Uint8Array): Uint8Array {
  const head = Buffer.from('0982a4416c676f00a3427566', 'hex');
  return Uint8Array.from([...head, 0xc5, lzw.length >> 8, lzw.length & 0xff, ...lzw]);
}
