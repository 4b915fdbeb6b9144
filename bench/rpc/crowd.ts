/** Members that are there by name only: one socket answers the probes of them all. */

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect } from 'node:net';

import type { NodeEntry, StreamMessage } from '../../src/model/messages/message.ts';
import { codec } from '../../src/wire/codec.ts';
import { encodeMessage } from '../../src/wire/memberlist-writer.ts';
import { openPacket, sealPacket } from '../../src/wire/packet.ts';
import { sealStream } from '../../src/wire/stream.ts';
import { encodeTags } from '../../src/wire/tags.ts';

const plain = { keyring: undefined, label: '' } as const;
/** Speaks memberlist 2, Serf 5. */
const versions = Uint8Array.of(1, 5, 2, 2, 5, 4);
const socketBytes = 4 * 1024 * 1024;
const packetOptions = { security: plain, compression: false, checksum: false };
const reportsPerPacket = 24;

type CrowdTags = Readonly<Record<string, string>>;

export interface Crowd extends AsyncDisposable {
  /** The UDP port that answers their pings. */
  readonly port: number;
  /** Makes an agent know them all, by one push/pull. `address`: where it gossips, `ip:port`. */
  join(address: string): Promise<void>;
  /** Gives each another tag, by one push/pull. */
  changeTags(address: string): Promise<void>;
  /** Silences the first `count`, and reports by gossip that they are dead. */
  fail(address: string, count: number): void;
}

/** Opens the socket. Ended by disposal; agents that know its members will then find them failed. */
export async function startCrowd(
  members: number,
  tags: CrowdTags = {},
  bindPort = 0,
): Promise<Crowd> {
  const socket = createSocket({ type: 'udp4', recvBufferSize: socketBytes });
  socket.bind(bindPort, '127.0.0.1');
  await once(socket, 'listening');
  const dead = new Set<string>();
  socket.on('message', (bytes, { port, address }) => {
    for (const message of openPacket(bytes, plain).messages) {
      if (message.kind !== 'ping' || dead.has(message.node)) continue;
      const ack = encodeMessage({ kind: 'ack', sequence: message.sequence, payload: null });
      socket.send(sealPacket(ack, packetOptions), port, address);
    }
  });
  const { port } = socket.address();
  let incarnation = 1;
  let state = stateOf(members, port, incarnation, tags);
  return {
    port,
    join: (address) => sendOnStream(address, state),
    changeTags(address) {
      incarnation += 1;
      state = stateOf(members, port, incarnation, { ...tags, round: `${incarnation}` });
      return sendOnStream(address, state);
    },
    fail(address, count) {
      const from = crowdName(members - 1);
      for (let index = 0; index < count; index += 1) dead.add(crowdName(index));
      // A dead message without an earlier suspicion means that a process has exited. Such exits cause no freeze.
      const reports = [...dead].flatMap((node) =>
        (['suspect', 'dead'] as const).map((kind) =>
          encodeMessage({ kind, incarnation, node, from }),
        ),
      );
      while (reports.length > 0) {
        const packet = sealPacket(
          codec.compound(reports.splice(0, reportsPerPacket)),
          packetOptions,
        );
        socket.send(packet, ...portAndHost(address));
      }
    },
    async [Symbol.asyncDispose]() {
      socket.close();
    },
  };
}

export function crowdName(index: number): string {
  return `crowd-${index}`;
}

/** Resolves when the receiver has closed the stream. */
export async function sendOnStream(address: string, message: StreamMessage): Promise<void> {
  const stream = connect(...portAndHost(address));
  await once(stream, 'connect');
  stream.write(sealStream(message, { security: plain, compression: false, isDialer: true }));
  await once(stream.resume(), 'close');
}

function portAndHost(address: string): [port: number, host: string] {
  const colon = address.lastIndexOf(':');
  return [Number(address.slice(colon + 1)), address.slice(0, colon)];
}

function stateOf(
  members: number,
  port: number,
  incarnation: number,
  tags: CrowdTags,
): StreamMessage {
  const nodes = Array.from({ length: members }, (_, index) =>
    entryOf(index, port, incarnation, tags),
  );
  return { kind: 'push-pull', join: true, nodes, userState: new Uint8Array(0) };
}

export function entryOf(
  index: number,
  port: number,
  incarnation: number,
  tags: CrowdTags,
): NodeEntry {
  return {
    name: crowdName(index),
    address: Uint8Array.of(127, 0, 0, 1),
    port,
    meta: encodeTags(
      new Map(Object.entries({ role: 'web', dc: 'east', build: `v${index % 7}`, ...tags })),
    ),
    incarnation,
    state: 0,
    versions,
  };
}
