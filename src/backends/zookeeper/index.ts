/** The public exports of `folkmoot/zookeeper`: the registry of services on ZooKeeper, instead of gossip. */

export { connectZooKeeper, zooKeeperDefaults } from './connect-zookeeper.ts';
export type { ZooKeeperOptions } from './connect-zookeeper.ts';
export type { ServerRegistryOptions } from '../server-options.ts';
