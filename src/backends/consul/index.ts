/** The public exports of `folkmoot/consul`: a service registry that uses Consul instead of gossip. */

export { connectConsul, consulDefaults } from './connect-consul.ts';
export type { ConsulOptions } from './connect-consul.ts';
export type { ServerRegistryOptions } from '../settings/server-options.ts';
export type { Renewable } from '../settings/credentials.ts';
