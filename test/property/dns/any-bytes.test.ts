/** Whatever a stranger sends to the DNS port, it is answered within bounds, or not at all. */

import { decode } from 'dns-packet';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { MemberNames } from '../../../src/ports/dns/member-names.ts';
import { readQuery } from '../../../src/ports/dns/read-query.ts';
import { writeResponse } from '../../../src/ports/dns/write-response.ts';
import { Zone } from '../../../src/ports/dns/zone.ts';
import { cases } from '../../support/runner/cases.ts';

const zone = new Zone({ domains: ['consul'], datacenter: 'dc1', ttl: 1 });
const self = { name: 'a', ip: '10.0.0.1', status: 'alive', tags: new Map() };
const web = { node: 'a', address: '10.0.0.1', port: 1, weight: 1, tags: [], zone: '' };
const instances = () => [web];
const services = () => ['web'];
const source = {
  self,
  members: new MemberNames([self as never]),
  resolve: instances,
  services,
  listed: instances,
  now: 0,
} as never;

const header = fc.constantFrom(
  [0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0],
  [0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 1],
);
const word = fc.constantFrom(
  'web',
  'service',
  'node',
  'addr',
  'consul',
  'arpa',
  '_tcp',
  'x'.repeat(63),
);
const label = fc.oneof(
  word.map((text) => [text.length, ...Buffer.from(text)]),
  fc.array(fc.integer({ min: 0, max: 255 }), { maxLength: 6 }),
);
const edns = [0, 0, 41, 2, 0, 0, 0, 0, 0, 0, 0];
const end = fc.constantFrom(
  [0, 0, 1, 0, 1],
  [0, 0, 1, 0, 1, ...edns],
  [0, 0, 33, 0, 1, ...edns],
  [0, 0, 255, 0, 1, ...edns],
  [0, 0, 255, 0, 1, 0, 0, 41, 2, 0],
  [],
);
const near = fc
  .tuple(header, fc.array(label, { maxLength: 8 }), end)
  .map(([start, labels, rest]) => Uint8Array.from([...start, ...labels.flat(), ...rest]));

const input = fc.oneof({ arbitrary: near, weight: 3 }, fc.uint8Array({ maxLength: 80 }));

it('the DNS port answers any bytes with a valid message of the allowed size, or not at all', async () => {
  let answered = 0;
  await fc.assert(
    fc.property(input, (bytes) => {
      const query = readQuery(bytes);
      if (query?.question === undefined) return;
      const response = writeResponse(query, zone.answer(query.question, source), 512);
      expect(response.length).toBeLessThanOrEqual(512);
      expect(decode(Buffer.from(response)).id).toBe(query.id);
      answered += 1;
    }),
    { numRuns: cases(5_000) },
  );
  expect(answered).toBeGreaterThan(cases(500));
});
