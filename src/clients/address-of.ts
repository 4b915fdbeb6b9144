/**
 * Formats the address of an instance. Clients key their state by address, regardless of which instance is registered
 * there.
 */

import type { ServiceInstance } from '../registry/api.ts';

type Located = Pick<ServiceInstance, 'address' | 'port'>;

/** A cache, because a newly built string must be hashed again for each lookup in a map. Instances are immutable. */
const addresses = new WeakMap<Located, string>();

/** Returns `host:port`, with an IPv6 address in brackets. */
export function addressOf(instance: Located): string {
  const known = addresses.get(instance);
  if (known !== undefined) return known;
  const { address: host, port } = instance;
  const address = host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
  addresses.set(instance, address);
  return address;
}
