/** A whole node without its sockets: packets, streams and replies of strangers, and time that passes between. */

import type { PacketMessage } from '../../../src/model/messages/message.ts';
import { codec } from '../../../src/wire/codec.ts';
import { limits } from '../../../src/wire/limits.ts';
import { openPacket } from '../../../src/wire/packet.ts';
import { StreamReader } from '../../../src/wire/stream.ts';
import { Harness } from '../../support/engine/harness.ts';
import { addressOf, alive } from '../../support/engine/messages.ts';
import { protocolWords } from '../dictionary.ts';
import { assertThat } from '../fuzz-target.ts';
import type { FuzzTarget } from '../fuzz-target.ts';
import { hexOf } from '../vectors.ts';

const plain = { keyring: undefined, label: '' };

/** An input is a list of these: a byte that says what happens, two of length, and so many bytes. */
const kinds = ['packet', 'stream', 'reply', 'time'] as const;
const happeningsMax = 16;
const advanceMsMax = 2_000;
const membersMax = 64;

export const target: FuzzTarget = {
  name: 'engine',
  bytesMax: 2_048,
  dictionary: protocolWords,
  seeds() {
    const time = happening('time', Uint8Array.of(255));
    const join = happening('packet', codec.encode(alive('b')));
    const serf = hexOf('serf-messages', 'hex').map((payload) =>
      happening('packet', codec.encode({ kind: 'user', payload })),
    );
    const messages = hexOf('memberlist-messages', 'hex').map((hex) => happening('packet', hex));
    const states = hexOf('memberlist-streams', 'hex').map((hex) => happening('stream', hex));
    const replies = hexOf('memberlist-streams', 'hex').map((hex) => happening('reply', hex));
    return [...serf, ...messages, ...states, ...replies]
      .filter(({ length }) => length < 1_500)
      .map((bytes) => Uint8Array.from([...join, ...bytes, ...time, ...bytes]));
  },
  run(input) {
    const harness = new Harness({ membersMax });
    for (const { kind, bytes } of happeningsOf(input)) {
      happen(harness, kind, bytes);
      check(harness);
      harness.outputs.length = 0;
    }
    harness.engine.stats();
    harness.engine.checkpoint();
  },
};

function happen(harness: Harness, kind: (typeof kinds)[number], bytes: Uint8Array): void {
  switch (kind) {
    case 'packet': {
      const messages: readonly PacketMessage[] = openPacket(bytes, plain).messages;
      harness.hear('b', ...messages);
      return;
    }
    case 'stream': {
      const message = streamMessage(bytes, false);
      if (message === undefined) return;
      harness.input({ kind: 'stream-request', stream: 1, from: addressOf('c'), message });
      return;
    }
    case 'reply': {
      harness.command({
        kind: 'join',
        targets: [addressOf('d')],
        ignoreOld: (bytes[0] ?? 0) % 2 === 0,
      });
      const exchange = harness.exchanges().at(-1)?.exchange;
      const message = streamMessage(bytes, true);
      if (exchange === undefined || message === undefined) return;
      harness.input({ kind: 'exchange-replied', exchange, message });
      return;
    }
    case 'time':
      harness.advance(((bytes[0] ?? 0) * advanceMsMax) / 255);
      return;
    default:
      kind satisfies never;
  }
}

function streamMessage(bytes: Uint8Array, isDialer: boolean) {
  const reader = new StreamReader({ security: plain, isDialer });
  reader.push(bytes);
  const read = reader.end();
  return read.kind === 'message' ? read.message : undefined;
}

/** Whatever a node is told, what it sends is sound, and what it keeps is bounded. */
function check(harness: Harness): void {
  const { engine, outputs } = harness;
  assertThat(engine.members.size <= 2 * membersMax + 2, `${engine.members.size} members`);
  for (const output of outputs) {
    if (output.kind !== 'send') continue;
    const { message } = output;
    assertThat(message.length <= limits.packetBytesMax, `a packet of ${message.length} bytes`);
    assertThat(openPacket(message, plain).drops.length === 0, 'it sends what it would drop');
  }
}

function* happeningsOf(
  input: Uint8Array,
): Generator<{ kind: (typeof kinds)[number]; bytes: Uint8Array }> {
  let at = 0;
  for (let count = 0; count < happeningsMax && at + 3 <= input.length; count += 1) {
    const length = ((input[at + 1] ?? 0) << 8) | (input[at + 2] ?? 0);
    const kind = kinds[(input[at] ?? 0) % kinds.length] ?? 'time';
    yield { kind, bytes: input.subarray(at + 3, at + 3 + length) };
    at += 3 + length;
  }
}

function happening(kind: (typeof kinds)[number], bytes: Uint8Array): Uint8Array {
  return Uint8Array.of(kinds.indexOf(kind), bytes.length >> 8, bytes.length & 0xff, ...bytes);
}
