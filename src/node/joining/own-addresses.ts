/** Recognises this node's own addresses. A join skips these addresses, so `seeds` can safely include them. */

import { networkInterfaces } from 'node:os';

import type { Address } from '../../model/addresses/address.ts';
import { isLoopback, parseIp, unmapIp } from '../../model/addresses/address.ts';
import type { Interfaces } from './advertise.ts';
import { isWildcard } from '../options/option-values.ts';

export interface NodeAddresses {
  readonly bound: Address;
  readonly advertised: Address;
}

/** Returns a function that tests whether an address is this node's own. IPv4-mapped IPv6 addresses match too. */
export function ownAddresses(
  { bound, advertised }: NodeAddresses,
  interfaces: () => Interfaces = networkInterfaces,
): (address: Address) => boolean {
  const own = isWildcard(bound.ip) ? ipsOf(interfaces) : new Set([unmapIp(bound.ip)]);
  const isHere = (ip: string): boolean => {
    if (own.has(ip)) return true;
    // A connection to `0.0.0.0`, `::` or any address in 127.0.0.0/8 goes to this machine.
    if (isWildcard(ip)) return isWildcard(bound.ip) || isLoopback(bound.ip);
    return isWildcard(bound.ip) && isLoopback(ip);
  };
  return ({ ip, port }) => {
    const bare = unmapIp(ip);
    if (port === advertised.port && bare === unmapIp(advertised.ip)) return true;
    return port === bound.port && isHere(bare);
  };
}

export function ipsOf(interfaces: () => Interfaces): ReadonlySet<string> {
  try {
    const all = Object.values(interfaces()).flatMap((list) => list ?? []);
    return new Set(all.map(({ address }) => parseIp(address) ?? ''));
  } catch {
    // Listing the interfaces fails if the process has no free file descriptors. With an empty set, the node might dial
    // its own address. That is harmless, because the engine detects such a dial.
    return new Set();
  }
}
