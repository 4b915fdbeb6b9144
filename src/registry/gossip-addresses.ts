/** Tells clients where to probe the machine of a node that has failed. */

import { capableEpoch } from '../catalogue/capability.ts';
import { unmapIp } from '../model/addresses/address.ts';
import type { Address } from '../model/addresses/address.ts';
import type { Member } from '../model/members/member.ts';
import type { ServiceInstance } from './api.ts';

export interface GossipAddresses {
  /** Returns the address at which the instance's node gossiped when it offered the instance, if that is known. */
  readonly gossipAddressOf?: ((instance: ServiceInstance) => Address | undefined) | undefined;
}

export function gossipAddressIn(
  members: ReadonlyMap<string, Member>,
): NonNullable<GossipAddresses['gossipAddressOf']> {
  return ({ node, address, givenAddress, epoch }) => {
    const member = members.get(node);
    if (member === undefined) return undefined;
    // A node that has restarted may be on another machine now.
    const isCurrent = givenAddress !== undefined && capableEpoch(member.tags) === epoch;
    return { ip: isCurrent ? unmapIp(member.ip) : address, port: member.port };
  };
}
