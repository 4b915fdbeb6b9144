/** Small things that travel inside messages: tags, coordinates, filters, texts, raw msgpack. */

import { codec } from '../../../src/wire/codec.ts';
import { readFilter } from '../../../src/wire/filters.ts';
import { MsgpackReader } from '../../../src/wire/msgpack-reader.ts';
import { MsgpackScanner } from '../../../src/wire/msgpack-scanner.ts';
import { readOrNothing } from '../../../src/wire/struct.ts';
import { protocolWords } from '../dictionary.ts';
import { assertThat } from '../fuzz-target.ts';
import type { FuzzTarget } from '../fuzz-target.ts';
import { hexOf } from '../vectors.ts';

const me = { name: 'node-a', tags: new Map([['role', 'web']]) };

export const target: FuzzTarget = {
  name: 'meta',
  bytesMax: 600,
  dictionary: protocolWords,
  seeds: () => [
    ...hexOf('serf-tags', 'hex'),
    ...hexOf('serf-filters', 'hex'),
    ...hexOf('coordinates', 'hex'),
    ...hexOf('msgpack-decode', 'hex'),
  ],
  run(input) {
    const text = codec.decodeText(input);
    // Texts that are no UTF-8 survive, whatever they are.
    assertThat(Buffer.compare(codec.encodeText(text), input) === 0, 'the text became another');
    const { tags } = codec.readMeta(input);
    const again = codec.readMeta(codec.encodeTags(tags)).tags;
    assertThat(again.size === tags.size, 'tags were lost');
    const coordinate = codec.decodeCoordinate(input);
    if (coordinate !== undefined) codec.encodeCoordinate(coordinate);
    const filter = readOrNothing(() => readFilter(input));
    if (filter !== undefined) codec.encodeFilter(filter);
    codec.matchesFilters([input], me);
    readAnything(input);
  },
};

/** The scanner and the reader agree on where a value ends, and every kind of read ends well or in an error. */
function readAnything(input: Uint8Array): void {
  const end = readOrNothing(() => {
    const scanner = new MsgpackScanner(0);
    return scanner.scan(input, input.length) ? scanner.position : undefined;
  });
  const skipped = readOrNothing(() => {
    const reader = new MsgpackReader(input);
    reader.skip();
    return reader.position;
  });
  assertThat(end === skipped, 'reader and scanner see different ends');
  for (const read of reads) {
    const reader = new MsgpackReader(input);
    const value = readOrNothing(() => [read(reader)]);
    const isScalar = value !== undefined && end !== undefined;
    if (isScalar) assertThat(reader.position <= end, 'it read more than one value');
  }
}

const reads: readonly ((reader: MsgpackReader) => unknown)[] = [
  (reader) => reader.text(),
  (reader) => reader.bytesOrNull(),
  (reader) => reader.bytesView(),
  (reader) => reader.uint(0xff),
  (reader) => reader.uint64(),
  (reader) => reader.int64(),
  (reader) => reader.int(),
  (reader) => reader.bool(),
  (reader) => reader.float(),
  (reader) => reader.list(),
  (reader) => reader.map(),
  (reader) => reader.array(16),
  (reader) => reader.struct(),
];
