/** Where registries meet on Consul, etcd and ZooKeeper. Each world reaches its server through a gate of its own. */

import { connectConsul } from 'folkmoot/consul';
import { connectEtcd } from 'folkmoot/etcd';
import type { Registry } from 'folkmoot/registry';
import { connectZooKeeper } from 'folkmoot/zookeeper';

import { certificates } from '../tls/certificates.ts';
import { consulToken } from './consul-server.ts';
import type { ConsulApi } from './consul-server.ts';
import { etcdLogin } from './etcd-server.ts';
import type { EtcdServer } from './etcd-server.ts';
import type { World } from '../contracts/registry-contract.ts';
import { TcpGate } from '../network/tcp-gate.ts';
import type { ZooKeeperServer } from './zookeeper-server.ts';

const tls = { ca: certificates.ca };

export const etcdAccess = { ...etcdLogin, tls };
export const zooKeeperAccess = { user: 'registry', password: 'of services', tls };

/** A world with a server. Disposing of it ends that server. */
export type ServerWorld = Required<World> & { readonly gate: TcpGate };

export async function consulWorld(
  consul: ConsulApi & Server,
  token = consulToken,
): Promise<ServerWorld> {
  const gate = await TcpGate.inFrontOf(consul.port);
  const options = { url: `http://127.0.0.1:${gate.port}`, token };
  return worldOf(consul, gate, { module: 'folkmoot/consul', connect: connectConsul, options });
}

export async function etcdWorld(etcd: EtcdServer): Promise<ServerWorld> {
  const gate = await TcpGate.inFrontOf(etcd.port);
  const options = { url: `https://127.0.0.1:${gate.port}`, ...etcdAccess };
  return worldOf(etcd, gate, { module: 'folkmoot/etcd', connect: connectEtcd, options });
}

export async function zooKeeperWorld(zooKeeper: ZooKeeperServer): Promise<ServerWorld> {
  const gate = await TcpGate.inFrontOf(zooKeeper.tlsPort);
  const options = { servers: `127.0.0.1:${gate.port}`, ...zooKeeperAccess };
  const client = { module: 'folkmoot/zookeeper', connect: connectZooKeeper, options };
  return worldOf(zooKeeper, gate, client);
}

interface Server extends AsyncDisposable {
  start(): Promise<void>;
  kill(): Promise<void>;
}

interface Client {
  readonly module: string;
  connect(this: void, options: object): Promise<Registry>;
  readonly options: object;
}

function worldOf(server: Server, gate: TcpGate, client: Client): ServerWorld {
  const { module, connect } = client;
  const options = { ...client.options, ttlMs: 2_000 };
  return {
    gate,
    open: (name, more) => connect({ ...options, logger: false, name, ...more }),
    processSetting: async (name) => ({ module, open: connect.name, options: { ...options, name } }),
    server: {
      cut: () => gate.shut(),
      mend: () => gate.open(),
      restart: async () => {
        await server.kill();
        await server.start();
      },
    },
    [Symbol.asyncDispose]: async () => {
      await gate[Symbol.asyncDispose]();
      await server[Symbol.asyncDispose]();
    },
  };
}
