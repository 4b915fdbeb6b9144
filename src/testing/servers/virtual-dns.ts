/** `lookup` of `node:dns/promises` for simulated processes. Only the names of simulated servers resolve there. */

import type * as Dns from 'node:dns/promises';

import { currentProcess } from './virtual-process.ts';

export function virtualLookUp(before: typeof Dns.lookup) {
  return async (host: string, options: { readonly all?: boolean } = {}): Promise<unknown> => {
    const process = currentProcess();
    if (process === undefined) return before(host, options);
    const address = process.world.lookUp(host);
    if (address === undefined) {
      const details = { code: 'ENOTFOUND', syscall: 'getaddrinfo', hostname: host };
      throw Object.assign(new Error(`getaddrinfo ENOTFOUND ${host}`), details);
    }
    const found = { address, family: 4 };
    return options.all === true ? [found] : found;
  };
}
