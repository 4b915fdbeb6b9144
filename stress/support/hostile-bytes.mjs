/** The hostile input of `stress/hostile.mjs`. Each piece is built to be refused for one reason. */

import { codec } from '../../build/wire/codec.js';
import { Keyring } from '../../build/wire/keyring.js';
import { sealPacket } from '../../build/wire/packet.js';
import { sealStreamBytes } from '../../build/wire/stream.js';

const plain = { keyring: undefined, label: '' };
const mebibyte = 1024 * 1024;
const loopback = Uint8Array.of(127, 0, 0, 1);

export function securityOf({ key, label }) {
  const keyring = key === undefined ? undefined : new Keyring([Buffer.from(key, 'base64')]);
  return { keyring, label };
}

export const packed = (message) =>
  sealPacket(message, { security: plain, compression: true, checksum: false });

export const ping = codec.encode({
  kind: 'ping',
  sequence: 7,
  node: '',
  sourceAddress: new Uint8Array(0),
  sourcePort: 0,
  sourceNode: '',
});

/** 32 MB of zeros, compressed to 40 KB. */
export function packetBomb() {
  return packed(new Uint8Array(32 * mebibyte));
}

/** Compound messages that are nested beyond the limit. */
export function nested() {
  let message = ping;
  for (let depth = 0; depth < 12; depth += 1)
    message = codec.compound([message, message.slice(0, 9)]);
  return message;
}

/** Serf messages with Lamport times at the 64-bit limit. */
export function farTimes(time = 2n ** 63n - 1n) {
  return [
    { kind: 'join-intent', time, node: 'm-1' },
    { kind: 'leave-intent', time, node: 'm-1', prune: true },
    { kind: 'user-event', time, name: 'far', payload: null, coalesce: false },
    { kind: 'query', ...noQuery, time },
  ].map((message) => codec.encode({ kind: 'user', payload: codec.encodeSerf(message) }));
}

export const noQuery = {
  id: 1,
  address: loopback,
  port: 9,
  sourceNode: 'nobody',
  filters: null,
  flags: 0,
  relayFactor: 0,
  timeoutNs: 1e9,
  name: 'far',
  payload: null,
};

/** A suspicion whose incarnation is one below the maximum. */
export function accusation(node) {
  return codec.encode({ kind: 'suspect', incarnation: 0xffff_fffe, node, from: 'nobody' });
}

/** Streams that announce, or decompress to, more than the limits allow. */
export function greedyStreams() {
  const options = { security: plain, isDialer: true };
  const text = (name) => Buffer.from([0xa0 | name.length, ...Buffer.from(name)]);
  const count = (value) => Buffer.from([0xce, value >>> 24, value >>> 16, value >>> 8, value]);
  const events = Buffer.concat([
    Buffer.of(2, 0x81),
    text('Events'),
    Buffer.of(0xdd, 1, 0x30, 0, 0),
    Buffer.alloc(0x1300000, 0x80),
  ]);
  const state = Buffer.concat([
    Buffer.of(6, 0x82),
    text('Nodes'),
    Buffer.of(0),
    text('UserStateLen'),
    count(events.length),
    events,
  ]);
  const nodes = (value) => Buffer.concat([Buffer.of(6, 0x81), text('Nodes'), value]);
  const noNodes = (compression) =>
    sealStreamBytes(Buffer.concat([nodes(count(200_000)), Buffer.alloc(200_000, 0xc0)]), {
      ...options,
      compression,
    });
  return {
    'a push/pull of 2³¹ nodes': nodes(count(0x7fffffff)),
    'a push/pull of −1 nodes': nodes(Buffer.of(0xff)),
    'a push/pull of 200,000 nodes that are nil': noNodes(false),
    'a push/pull of 200,000 nodes in 800 bytes': noNodes(true),
    'a state of 20 million events in 16 KB': sealStreamBytes(state, {
      ...options,
      compression: true,
    }),
    'a user message of 39 MB of nothing in 50 KB': sealStreamBytes(
      Buffer.concat([
        Buffer.of(8, 0x81),
        text('UserMsgLen'),
        count(39 * mebibyte),
        Buffer.alloc(39 * mebibyte),
      ]),
      { ...options, compression: true },
    ),
  };
}

/** The start of an endless stream: an array of four billion items. */
export const endless = Buffer.from([6, 0xdd, 0xff, 0xff, 0xff, 0xff]);

/** A valid ciphertext, and variants that must be refused. */
export function ciphertexts(security, message) {
  const options = { compression: false, checksum: false };
  const good = sealPacket(message, { ...options, security });
  const stranger = { keyring: new Keyring([new Uint8Array(32).fill(9)]), label: security.label };
  const flipped = good.slice();
  flipped[good.length - 3] ^= 1;
  return {
    good,
    refused: {
      'cut off': { bytes: good.subarray(0, good.length - 5), reason: 'undecryptable' },
      changed: { bytes: flipped, reason: 'undecryptable' },
      'under another key': {
        bytes: sealPacket(message, { ...options, security: stranger }),
        reason: 'undecryptable',
      },
      'not encrypted': {
        bytes: sealPacket(codec.encode({ kind: 'nack', sequence: 1 }), {
          ...options,
          security: { keyring: undefined, label: security.label },
        }),
        reason: 'not-encrypted',
      },
      'under another label': {
        bytes: sealPacket(message, { ...options, security: { ...security, label: 'other' } }),
        reason: 'label',
      },
      'under no label': {
        bytes: sealPacket(message, { ...options, security: { ...security, label: '' } }),
        reason: 'label',
      },
    },
  };
}
