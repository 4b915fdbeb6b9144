/** Where an instance is reached, as the page and the command line show it. */

import { formatAddress } from './address.ts';
import type { TaggedAddress } from './service.ts';

/** `address:port`, or the address alone if there is no port. The address may be a host name. */
export function endpointOf({ address, port }: TaggedAddress): string {
  return port === 0 ? address : formatAddress({ ip: address, port });
}
