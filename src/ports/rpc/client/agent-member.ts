/** A member as an agent reports it. */

import { ipFromBytes } from '../../../model/addresses/address.ts';
import type { Address } from '../../../model/addresses/address.ts';
import type { RpcMember } from '../protocol.ts';

/** A member as an agent reports it over RPC. */
export interface AgentMember extends Address {
  readonly name: string;
  readonly tags: ReadonlyMap<string, string>;
  /** The member's status: `alive`, `leaving`, `left`, `failed` or `none`. */
  readonly status: string;
  readonly protocol: { readonly min: number; readonly max: number; readonly current: number };
  readonly delegate: { readonly min: number; readonly max: number; readonly current: number };
}

/** Converts a member from the RPC protocol. An invalid address becomes an empty string. */
export function agentMember(member: RpcMember): AgentMember {
  return {
    name: member.Name,
    ip: ipFromBytes(member.Addr ?? new Uint8Array(0)) ?? '',
    port: member.Port,
    tags: member.Tags ?? new Map(),
    status: member.Status,
    protocol: {
      min: member.ProtocolMin,
      max: member.ProtocolMax,
      current: member.ProtocolCur,
    },
    delegate: {
      min: member.DelegateMin,
      max: member.DelegateMax,
      current: member.DelegateCur,
    },
  };
}
