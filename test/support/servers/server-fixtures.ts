/** Where registries meet on Consul, etcd and ZooKeeper. Each fixture reaches its server through a gate of its own. */

import { connectConsul } from 'folkmoot/consul';
import { connectEtcd } from 'folkmoot/etcd';
import type { Registry } from 'folkmoot/registry';
import { connectZooKeeper } from 'folkmoot/zookeeper';

import { certificates } from '../tls/certificates.ts';
import { consulToken } from './consul-server.ts';
import type { ConsulApi } from './consul-server.ts';
import { etcdLogin } from './etcd-server.ts';
import type { EtcdServer } from './etcd-server.ts';
import type { RegistryFixture } from '../contracts/registry-contract.ts';
import { TcpGate } from '../network/tcp-gate.ts';
import type { ZooKeeperServer } from './zookeeper-server.ts';

const tls = { ca: certificates.ca };

export const etcdAccess = { ...etcdLogin, tls };
export const zooKeeperAccess = { user: 'registry', password: 'of services', tls };

/** A fixture with a server. Disposing of it ends that server. */
export type StoreFixture = Required<RegistryFixture> & { readonly gate: TcpGate };

export async function consulFixture(
  consul: ConsulApi & Server,
  token = consulToken,
): Promise<StoreFixture> {
  const gate = await TcpGate.inFrontOf(consul.port);
  const options = { url: `http://127.0.0.1:${gate.port}`, token };
  return fixtureOf(consul, gate, { module: 'folkmoot/consul', connect: connectConsul, options });
}

export async function etcdFixture(etcd: EtcdServer): Promise<StoreFixture> {
  const gate = await TcpGate.inFrontOf(etcd.port);
  const options = { url: `https://127.0.0.1:${gate.port}`, ...etcdAccess };
  return fixtureOf(etcd, gate, { module: 'folkmoot/etcd', connect: connectEtcd, options });
}

export async function zooKeeperFixture(zooKeeper: ZooKeeperServer): Promise<StoreFixture> {
  const gate = await TcpGate.inFrontOf(zooKeeper.tlsPort);
  const options = { servers: `127.0.0.1:${gate.port}`, ...zooKeeperAccess };
  const client = { module: 'folkmoot/zookeeper', connect: connectZooKeeper, options };
  return fixtureOf(zooKeeper, gate, client);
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

function fixtureOf(server: Server, gate: TcpGate, client: Client): StoreFixture {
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
