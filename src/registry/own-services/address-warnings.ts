/** Finds the addresses at which callers cannot reach a service. */

import { isLoopback } from '../../model/addresses/address.ts';
import { FolkmootError } from '../../model/error.ts';
import type { ServiceInput } from '../api.ts';
import type { LocalRegistration } from './local-registration.ts';
import type { OwnOptions } from './registration-types.ts';
import { serverOf } from './served-by.ts';

/** Many servers listen on loopback by default. Callers on other machines would send their requests to themselves. */
export function refuseLoopback(input: ServiceInput, setting: OwnOptions): void {
  const { nodeAddress, mayBeOneMachine = false } = setting;
  const { service, address = nodeAddress } = input;
  if (mayBeOneMachine || isLoopback(nodeAddress)) return;
  if (!serverOf(input)?.hasServerAddress || !isLoopback(address)) return;
  const message = `The server of ${service} listens only on ${address}, but its node has the address ${nodeAddress}. Listen on all addresses. If all callers run on this machine, set the option address to '${address}'. Behind a proxy, set address and port to the proxy's.`;
  throw new FolkmootError('ERR_OPTION', message, { option: 'listen' });
}

export function warnOfAddress(
  { service, id, instance }: LocalRegistration,
  { log, nodeAddress }: OwnOptions,
): void {
  const address = instance?.address ?? nodeAddress;
  if (isLoopback(address) && !isLoopback(nodeAddress)) {
    const text =
      'a service is registered at an address that other machines cannot reach: listen on all addresses, or give the one where it is reached';
    log.warn({ service, id, address, nodeAddress }, text);
  }
}
