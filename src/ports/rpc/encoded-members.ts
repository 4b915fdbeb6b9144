/** Encodes each member once, for all RPC responses and events that list it. */

import { ipToBytes } from '../../model/address.ts';
import type { Member } from '../../model/member.ts';
import { encodeValue } from './messages.ts';
import { memberShape } from './protocol.ts';
import type { RpcMember } from './protocol.ts';

/** An entry never goes stale, because a changed member is a new object. */
const encodings = new WeakMap<Member, Uint8Array>();

export function encodedMember(member: Member): Uint8Array {
  let bytes = encodings.get(member);
  if (bytes === undefined) {
    bytes = encodeValue(memberShape, rpcMember(member));
    encodings.set(member, bytes);
  }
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
