import { expect, it } from 'vitest';

import { codec } from '../../../../src/wire/codec.ts';
import { Keyring } from '../../../../src/wire/keyring.ts';
import { PacketCodec } from '../../../../src/workers/network/packet-codec.ts';

const nack = (sequence: number) => codec.encode({ kind: 'nack', sequence });

it('the packet codec decodes consecutive copies of a packet once, and every other packet anew', () => {
  const packets = new PacketCodec({ keyring: undefined, label: '' }, Infinity);
  const [first, copy, other] = [1, 1, 2].map((sequence) => packets.open(nack(sequence)));
  expect(copy).toBe(first);
  expect(first?.messages).toEqual([{ kind: 'nack', sequence: 1 }]);
  expect(other?.messages).toEqual([{ kind: 'nack', sequence: 2 }]);
});

it('the packet codec neither accepts nor sends a copy under a key that has been removed', () => {
  const [oldKey, newKey] = [new Uint8Array(16).fill(1), new Uint8Array(16).fill(2)];
  const keyring = new Keyring([oldKey, newKey]);
  const packets = new PacketCodec({ keyring, label: '' }, Infinity);
  const message = nack(1);
  const packet = packets.seal(message, false);
  expect(packets.open(packet).drops).toEqual([]);
  packets.forgetSealed();
  keyring.use(newKey);
  keyring.remove(oldKey);
  expect(packets.open(packet).drops).toEqual(['undecryptable']);
  expect(packets.open(packets.seal(message, false)).drops).toEqual([]);
});
