/** The public exports of `folkmoot/etcd`: a service registry that uses etcd instead of gossip. */

export { connectEtcd, etcdDefaults } from './connect-etcd.ts';
export type { EtcdOptions } from './connect-etcd.ts';
export type { ServerRegistryOptions } from '../settings/server-options.ts';
export type { Renewable } from '../settings/credentials.ts';
