/** The public exports of `folkmoot/zookeeper`: a service registry that uses ZooKeeper instead of gossip. */

export { connectZooKeeper, zooKeeperDefaults } from './connect-zookeeper.ts';
export type { ZooKeeperOptions } from './connect-zookeeper.ts';
export type { ServerRegistryOptions } from '../settings/server-options.ts';
export type { Renewable } from '../settings/credentials.ts';
