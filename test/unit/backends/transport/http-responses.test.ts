/** Compressed answers of a server. */

import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';

import { expect, it } from 'vitest';

import { readAnswer, TooLargeError } from '../../../../src/backends/transport/http-responses.ts';

function read(chunks: readonly Buffer[]) {
  const response = Object.assign(Readable.from(chunks), {
    headers: { 'content-encoding': 'gzip' },
  });
  return readAnswer(response as IncomingMessage);
}

it('a backend decompresses an answer, unless it is empty', async () => {
  expect([await read([gzipSync('ä')]), await read([])]).toMatchObject([
    { text: 'ä' },
    { text: '' },
  ]);
});

it('a backend limits the size after decompression', async () => {
  const mebibyte = gzipSync(Buffer.alloc(2 ** 20));
  const length = read(Array.from({ length: 65 }, () => mebibyte)).then(({ text }) => text.length);
  await expect(length).rejects.toThrow(TooLargeError);
});
