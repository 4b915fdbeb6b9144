/** Formats the address of a service instance for the web page and the command line. */

import { formatAddress } from './address.ts';
import type { TaggedAddress } from '../services/service.ts';

/** `address:port`, or the address alone if there is no port. The address may be a host name. */
export function endpointOf({ address, port }: TaggedAddress): string {
  return port === 0 ? address : formatAddress({ ip: address, port });
}
