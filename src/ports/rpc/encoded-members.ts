/** Encodes each member once, for all RPC responses and events that list it. */

import { ipToBytes } from '../../model/addresses/address.ts';
import type { Member } from '../../model/members/member.ts';
import { encodeValue } from './messages.ts';
import { memberShape } from './protocol.ts';
import type { RpcMember } from './protocol.ts';

const encodings = new WeakMap<Member, Uint8Array>();

/** Encodes a member, or returns the encoding that {@link cachedMember} has stored. */
export function encodedMember(member: Member): Uint8Array {
  return encodings.get(member) ?? encodeValue(memberShape, rpcMember(member));
}

/**
 * Encodes a member and stores the result, so the member must never change in place. A custom backend promises that for
 * `members`, but not for its events.
 */
export function cachedMember(member: Member): Uint8Array {
  const bytes = encodedMember(member);
  encodings.set(member, bytes);
  return bytes;
}

/** Converts a member to the RPC format. Serf has no status `suspect`, so a suspected member is reported as `alive`. */
export function rpcMember(member: Member): RpcMember {
  const { versions } = member;
  return {
    Name: member.name,
    Addr: ipToBytes(member.ip),
    Port: member.port,
    Tags: member.tags,
    Status: member.memberState,
    ProtocolMin: versions.protocolMin,
    ProtocolMax: versions.protocolMax,
    ProtocolCur: versions.protocolCurrent,
    DelegateMin: versions.delegateMin,
    DelegateMax: versions.delegateMax,
    DelegateCur: versions.delegateCurrent,
  };
}
