/** The public exports of `folkmoot/consul`: the registry of services on Consul, instead of gossip. */

export { connectConsul, consulDefaults } from './connect-consul.ts';
export type { ConsulOptions } from './connect-consul.ts';
export type { ServerRegistryOptions } from '../server-options.ts';
