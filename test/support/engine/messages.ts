/** The messages that tests pass to an engine, and how they lie in its packets. */

import type { Output } from '../../../src/core/output.ts';
import { ipToBytes } from '../../../src/model/addresses/address.ts';
import type { Address } from '../../../src/model/addresses/address.ts';
import { nodeStateNumbers } from '../../../src/model/members/member.ts';
import type { Tags } from '../../../src/model/members/member.ts';
import type {
  Alive,
  Dead,
  NodeEntry,
  PacketMessage,
  PushPull,
} from '../../../src/model/messages/message.ts';
import type {
  Query,
  SerfMessage,
  SerfState,
  UserEventMessage,
} from '../../../src/model/messages/serf-message.ts';
import { ownVersions, versionsToBytes } from '../../../src/model/members/versions.ts';
import { codec } from '../../../src/wire/codec.ts';
import { openPacket } from '../../../src/wire/packet.ts';

/** A message of SWIM, or one of Serf without the message that carries it. */
export type Message = PacketMessage | SerfMessage;

const packetKinds: Record<PacketMessage['kind'], true> = {
  ping: true,
  'indirect-ping': true,
  ack: true,
  nack: true,
  alive: true,
  suspect: true,
  dead: true,
  user: true,
};

/** Puts a message of Serf into the message that carries it in a packet. */
export function wrapped(message: Message): PacketMessage {
  if (message.kind in packetKinds) return message as PacketMessage;
  return { kind: 'user', payload: codec.encodeSerf(message as SerfMessage) };
}

export function unwrapped(message: PacketMessage): Message {
  if (message.kind !== 'user') return message;
  const decoded = codec.decodeSerf(message.payload);
  if (!decoded.ok) throw new Error(`the engine sent a message that is ${decoded.reason}`);
  return decoded.value;
}

export function messagesIn({
  message,
}: Extract<Output, { kind: 'send' }>): readonly PacketMessage[] {
  return openPacket(message, { keyring: undefined, label: '' }).messages;
}

/** The usual address of a member: `b` is at 127.0.0.2, and `b7` from `crowd` at 127.0.7.2. */
export function addressOf(name: string): Address {
  const [letter, number] = [(name.codePointAt(0) ?? 0) - 96, Number(name.slice(1))];
  return { ip: `127.${number >> 8}.${number & 255}.${letter}`, port: 7946 };
}

/** The names of so many members. */
export function crowd(count: number, letter = 'm'): string[] {
  return Array.from({ length: count }, (_, index) => `${letter}${index + 1}`);
}

export function tagsOf(role: string | undefined): Tags {
  return new Map(role === undefined ? [] : [['role', role]]);
}

export interface Claim {
  readonly incarnation?: number;
  readonly address?: Address;
  readonly role?: string | undefined;
}

export function alive(node: string, incarnation = 1, changes: Partial<Alive> = {}): Alive {
  return { ...aliveWith(node, { incarnation }), ...changes };
}

/** An alive message from an address and a role, rather than from their bytes. */
export function aliveWith(node: string, claim: Claim): Alive {
  const { incarnation = 1, address = addressOf(node), role } = claim;
  return {
    kind: 'alive',
    node,
    incarnation,
    address: ipToBytes(address.ip),
    port: address.port,
    meta: codec.encodeTags(tagsOf(role)),
    versions: versionsToBytes(ownVersions),
  };
}

export function dead(node: string, incarnation: number, from: string): Dead {
  return { kind: 'dead', node, incarnation, from };
}

export function entryOf(said: Alive, state: keyof typeof nodeStateNumbers = 'alive'): NodeEntry {
  const { node: name, address, port, meta, incarnation, versions } = said;
  return { name, address, port, meta, incarnation, versions, state: nodeStateNumbers[state] };
}

export function stateOf(
  nodes: readonly NodeEntry[],
  { join = false, ...serf }: Partial<SerfState> & { readonly join?: boolean } = {},
): PushPull {
  const userState = codec.encodeSerf({
    kind: 'serf-state',
    time: 0,
    statusTimes: null,
    leftMembers: null,
    eventTime: 0,
    events: null,
    queryTime: 0,
    ...serf,
  });
  return { kind: 'push-pull', join, nodes, userState };
}

export function eventAt(time: number, name = 'deploy'): UserEventMessage {
  return { kind: 'user-event', time, name, payload: null, coalesce: false };
}

/** A query of `w`, which can be answered for a second. */
export function queryOf(changes: Partial<Query> = {}): Query {
  const { ip, port } = addressOf('w');
  return {
    kind: 'query',
    time: 1,
    id: 1,
    address: ipToBytes(ip),
    port,
    sourceNode: 'w',
    filters: null,
    flags: 0,
    relayFactor: 0,
    timeoutNs: 1e9,
    name: 'load',
    payload: null,
    ...changes,
  };
}
