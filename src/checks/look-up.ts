/** Resolves a check's host name. A slow look-up ends at the check's timeout, and does not delay other checks. */

import { isIP } from 'node:net';
import type { LookupFunction } from 'node:net';

import { openResolver } from '../seeds/name-resolver.ts';

/** Returns a DNS `lookup` function for the connection that a check opens. Aborting `signal` ends the look-up. */
export function lookUpUntil(signal: AbortSignal): LookupFunction {
  return (host, { all }, callback) => {
    const failed = (error: Error): void => callback(error, []);
    const found = (ips: readonly string[]): void => {
      const addresses = ips.map((address) => ({ address, family: isIP(address) }));
      const [first] = addresses;
      if (first === undefined) failed(new Error(`${host} has no address`));
      else if (all === true) callback(null, addresses);
      else callback(null, first.address, first.family);
    };
    openResolver(signal).ips(host).then(found, failed);
  };
}
