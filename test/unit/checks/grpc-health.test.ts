import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encodeHealthRequest, readHealthResponse } from '../../../src/checks/grpc-health.ts';

function framed(...message: readonly number[]): Uint8Array {
  return Uint8Array.from([0, 0, 0, 0, message.length, ...message]);
}

describe('the health request', () => {
  it('is a framed message with the name, which is left out if it is empty', () => {
    expect([...encodeHealthRequest('')]).toEqual([0, 0, 0, 0, 0]);
    expect([...encodeHealthRequest('log')]).toEqual([0, 0, 0, 0, 5, 0x0a, 3, 108, 111, 103]);
    const long = encodeHealthRequest('x'.repeat(300));
    expect([...long.subarray(0, 8)]).toEqual([0, 0, 0, 1, 47, 0x0a, 0xac, 0x02]);
  });
});

describe('the health response', () => {
  it.each([
    { what: 'serving', bytes: framed(0x08, 1), status: 'SERVING' },
    { what: 'not serving', bytes: framed(0x08, 2), status: 'NOT_SERVING' },
    { what: 'of an unknown service', bytes: framed(0x08, 3), status: 'SERVICE_UNKNOWN' },
    { what: 'empty, which is the default', bytes: framed(), status: 'UNKNOWN' },
    { what: 'of a status that nobody knows', bytes: framed(0x08, 100), status: 'UNKNOWN' },
    { what: 'with fields of every other type', bytes: framed(0x10, 0x80, 1, 0x1a, 1, 7, 0x25, 0, 0, 0, 0, 0x29, 0, 0, 0, 0, 0, 0, 0, 0, 0x08, 1), status: 'SERVING' }, // prettier-ignore
    { what: 'compressed', bytes: Uint8Array.from([1, 0, 0, 0, 2, 8, 1]), status: undefined },
    { what: 'too short', bytes: Uint8Array.from([0, 0, 0, 0]), status: undefined },
    { what: 'cut', bytes: framed(0x08, 1).subarray(0, 6), status: undefined },
    { what: 'a varint without end', bytes: framed(0x08, 0xff, 0xff), status: undefined },
    { what: 'a varint that is too long', bytes: framed(8, 255, 255, 255, 255, 255, 1), status: undefined }, // prettier-ignore
    { what: 'a field that goes beyond the end', bytes: framed(0x1a, 9, 1), status: undefined },
    { what: 'a group, which nobody sends', bytes: framed(0x0b), status: undefined },
  ])('is read if it is $what', ({ bytes, status }) => {
    expect(readHealthResponse(bytes)).toBe(status);
  });

  it('never throws, whatever comes', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), fc.boolean(), (bytes, isFramed) => {
        const status = readHealthResponse(isFramed ? framed(...bytes) : bytes);
        expect([undefined, 'UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN']).toContain(
          status,
        );
      }),
      { numRuns: 2000 },
    );
  });
});
