/** The messages that the scripted members of a scene send. */

import { ipToBytes } from '../../../src/model/addresses/address.ts';
import type { Address } from '../../../src/model/addresses/address.ts';
import { nodeStateNumbers } from '../../../src/model/members/member.ts';
import type { Tags } from '../../../src/model/members/member.ts';
import type { Alive, Dead, NodeEntry, PushPull } from '../../../src/model/messages/message.ts';
import type {
  Query,
  SerfState,
  UserEventMessage,
} from '../../../src/model/messages/serf-message.ts';
import { ownVersions, versionsToBytes } from '../../../src/model/members/versions.ts';
import { codec } from '../../../src/wire/codec.ts';

/** The usual address of a member, whose name is a letter or comes from `crowd`. */
export function addressOf(name: string): Address {
  const number = Number(name.slice(1));
  return { ip: `10.${name.codePointAt(0) ?? 0}.${number >> 8}.${number & 255}`, port: 7946 };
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

export function alive(node: string, claim: Claim = {}): Alive {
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
