/** The encoding of the suspect message that follows a probe on demand. */

import { expect, it } from 'vitest';

import { codec } from '../../../src/wire/codec.ts';
import { readPacketMessage } from '../../../src/wire/memberlist-reader.ts';
import { toHex } from '../../support/wire/vectors.ts';

const plain = { kind: 'suspect', incarnation: 3, node: 'b', from: 'a' } as const;
const provisional = { ...plain, isProvisional: true } as const;
const read = (bytes: Uint8Array) => readPacketMessage(bytes, 0, bytes.length);

it('a provisional suspect message is an ordinary one with one more field', () => {
  const field = `ab${toHex(new TextEncoder().encode('Provisional'))}c3`;
  const expected = toHex(codec.encode(plain)).replace(/^0383/, '0384') + field;
  expect(toHex(codec.encode(provisional))).toBe(expected);
  expect(read(codec.encode(provisional))).toEqual(provisional);
  expect(read(codec.encode(plain))).toStrictEqual(plain);
});
