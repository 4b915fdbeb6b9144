/** While a key or a label is rolled out in stages, which stages can talk to each other. */

import { describe, expect, it } from 'vitest';

import { codec } from '../../../src/wire/codec.ts';
import { Keyring } from '../../../src/wire/keyring.ts';
import { openPacket, sealPacket } from '../../../src/wire/packet.ts';
import type { Security } from '../../../src/wire/security.ts';
import { sealStream, StreamReader } from '../../../src/wire/stream.ts';

const keyring = new Keyring([new Uint8Array(16).fill(7)]);
const stages = [undefined, 'accepted', 'sent', undefined] as const;
const ping = {
  kind: 'ping',
  sequence: 1,
  node: 'b',
  sourceAddress: new Uint8Array(0),
  sourcePort: 0,
  sourceNode: '',
} as const;
const ack = { kind: 'ack', sequence: 1, payload: null } as const;

/** 0: none; 1: accepted; 2: sent; 3: required. */
function at(key: number, label: number): Security {
  return {
    keyring: key === 0 ? undefined : keyring,
    keyStage: stages[key],
    label: label === 0 ? '' : 'shop',
    labelStage: stages[label],
  };
}

function packetPasses(from: Security, to: Security, checksum: boolean): boolean {
  const bytes = sealPacket(codec.encode(ping), { security: from, compression: false, checksum });
  return openPacket(bytes, to).messages[0]?.kind === 'ping';
}

function exchangeWorks(from: Security, to: Security): boolean {
  const server = new StreamReader({ security: to, isDialer: false });
  const request = sealStream(ping, { security: from, compression: false, isDialer: true });
  if (server.push(request).kind !== 'message') return false;
  const reply = sealStream(ack, {
    security: server.replySecurity,
    compression: false,
    isDialer: false,
  });
  return new StreamReader({ security: from, isDialer: true }).push(reply).kind === 'message';
}

const all = [0, 1, 2, 3].flatMap((key) => [0, 1, 2, 3].map((label) => [key, label] as const));

describe.each(all)('a node with its key in stage %i and its label in stage %i', (key, label) => {
  const accepts = (stage: number, sender: number): boolean =>
    sender >= 2 ? stage >= 1 : stage <= 2;

  it('takes the packets that its stages allow, and no others', () => {
    for (const [otherKey, otherLabel] of all) {
      for (const checksum of [false, true]) {
        expect(
          packetPasses(at(otherKey, otherLabel), at(key, label), checksum),
          `${otherKey} ${otherLabel}`,
        ).toBe(accepts(key, otherKey) && accepts(label, otherLabel));
      }
    }
  });

  it('can exchange state with nodes that are at most one stage away', () => {
    const near = all.filter(([k, l]) => Math.abs(k - key) <= 1 && Math.abs(l - label) <= 1);
    for (const [k, l] of near)
      expect(exchangeWorks(at(k, l), at(key, label)), `${k} ${l}`).toBe(true);
  });
});

it.each([1, 2])('another label and another key are refused in stage %i too', (stage) => {
  const strangers = [
    { keyring: undefined, label: 'mail' },
    { keyring: new Keyring([new Uint8Array(16)]), label: 'shop' },
  ];
  for (const stranger of strangers) {
    expect(packetPasses(stranger, at(stage, stage), true)).toBe(false);
    expect(exchangeWorks(stranger, at(stage, stage))).toBe(false);
  }
});
