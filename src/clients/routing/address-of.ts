/** Formats the address of a service instance. */

import type { ServiceInstance } from '../../registry/api.ts';

type Located = Pick<ServiceInstance, 'address' | 'port'>;

/** Caches each instance's address string. A map looks up a reused string faster, because its hash is already known. */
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
