import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';

import { RouteResponse, ReadyBody } from '../../../../src/ports/consul-http/route-response.ts';
import { send } from '../../../../src/ports/consul-http/send.ts';

it.each([1_000, 10_000])('a gzipped body of %i bytes keeps only its own memory', async (length) => {
  const body = new ReadyBody('x'.repeat(length));
  const request = { headers: { 'accept-encoding': 'gzip' } };
  const response = { writeHead: () => undefined, end: () => undefined };
  send(new RouteResponse(200, body), request as never, response as never);
  const zipped = (await body.zipped) as Buffer;
  expect(gunzipSync(zipped)).toEqual(body.bytes);
  expect(zipped.buffer.byteLength).toBe(zipped.length);
});
