/** Messages of ZooKeeper's protocol, however the network divides them. */

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { Frames, JuteReader, JuteWriter } from '../../../../src/backends/zookeeper/jute.ts';

it('Jute data is read back as it was written, in chunks of any size', async () => {
  const message = fc.record({
    int: fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 }),
    long: fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
    texts: fc.array(fc.string({ unit: 'grapheme', maxLength: 20 }), { maxLength: 5 }),
  });
  await fc.assert(
    fc.property(fc.array(message), fc.integer({ min: 1, max: 40 }), (messages, size) => {
      const sent = messages.map(({ int, long, texts }) => {
        const writer = new JuteWriter().int(int).long(long).int(texts.length);
        for (const text of texts) writer.text(text);
        return writer.toFrame();
      });
      const stream = Buffer.concat(sent);
      const frames = new Frames(10_000);
      const read: unknown[] = [];
      for (let at = 0; at < stream.length; at += size) {
        for (const frame of frames.add(stream.subarray(at, at + size))) {
          const reader = new JuteReader(frame);
          read.push({ int: reader.int(), long: reader.long(), texts: reader.texts() });
        }
      }
      expect(read).toEqual(messages);
    }),
  );
});

it('oversized frames and truncated Jute values are refused', () => {
  expect(() => new Frames(100).add(Buffer.from('HTTP/1.1 400'))).toThrow(/bytes/);
  expect(() => new JuteReader(Buffer.of(0, 0, 0, 9, 1)).bytes()).toThrow(RangeError);
  expect(() => new JuteReader(Buffer.of(0, 0)).int()).toThrow(RangeError);
});
