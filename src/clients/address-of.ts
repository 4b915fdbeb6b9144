/** Formats the address of an instance. Clients keep their state per address, and not per registered instance. */

import type { ServiceInstance } from '../registry/api.ts';

type Located = Pick<ServiceInstance, 'address' | 'port'>;

/** Caches each address, because a map must hash every newly built string. Instances are immutable, so this is safe. */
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
