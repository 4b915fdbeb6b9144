/** A host with its addresses and interfaces, on which configurations are resolved. */

import type { AgentConfig } from '../../../../src/agent/config/agent-config.ts';
import { mergeSources } from '../../../../src/agent/config/config-source.ts';
import type { HostNetwork } from '../../../../src/agent/config/resolve-addresses.ts';
import { resolveConfig } from '../../../../src/agent/config/resolve-config.ts';

const v4 = { netmask: '', mac: '', internal: false, family: 'IPv4', cidr: null } as const;

const hosts = new Map([
  ['a.example', ['10.0.0.9']],
  ['localhost', ['::1', '127.0.0.1']],
  ['both.example', ['fd00::5', '10.0.0.6']],
  // The IPv4 address is another machine's.
  ['v6.example', ['10.9.9.9', 'fd00::5']],
]);

export const network: HostNetwork = {
  lookUp: (host) => Promise.resolve(hosts.get(host) ?? Promise.reject(new Error('ENOTFOUND'))),
  interfaces: () => ({
    lo: [{ ...v4, address: '127.0.0.1', internal: true }],
    eth0: [
      { ...v4, address: '169.254.7.7' },
      { ...v4, address: '10.0.0.5' },
      { ...v4, address: '10.0.0.6' },
      { ...v4, family: 'IPv6', scopeid: 0, address: 'fd00::5' },
    ],
    dummy: [{ ...v4, address: '169.254.1.1' }],
  }),
};

/** What an agent starts with that has this configuration in `a.json`. */
export const resolve = (config: AgentConfig) => {
  const merged = mergeSources([{ where: 'a.json', config }], [], []);
  return resolveConfig(merged, { hostName: 'host-1', network });
};
