/** The table of server kinds, by URL scheme. Each entry says how to connect to that kind of server. */

import { connectConsul } from '../consul/connect-consul.ts';
import type { Renewable } from '../settings/credentials.ts';
import { connectEtcd } from '../etcd/connect-etcd.ts';
import type { EtcdOptions } from '../etcd/connect-etcd.ts';
import type { ServerRegistryOptions } from '../settings/server-options.ts';
import { connectZooKeeper } from '../zookeeper/connect-zookeeper.ts';
import type { ConnectServer, CopyRules } from './server-adapter.ts';
import { given } from './server-url.ts';
import type { ServerUrl, UrlRules } from './server-url.ts';

interface ServerKind extends UrlRules, CopyRules {
  /** @throws FolkmootError `ERR_OPTION`. */
  prepare(url: ServerUrl): Promise<ConnectServer>;
}

export const servers: Readonly<Record<string, ServerKind>> = {
  consul: {
    port: 8500,
    renewsEachCopy: true,
    settings: ['dc', 'tokenFile', 'connectionsMax'],
    scopes: ['CONSUL_NAMESPACE', 'CONSUL_PARTITION'],
    variables: {
      servers: 'CONSUL_HTTP_ADDR',
      tls: 'CONSUL_HTTP_SSL',
      verify: 'CONSUL_HTTP_SSL_VERIFY',
      ca: 'CONSUL_CACERT',
      caFolder: 'CONSUL_CAPATH',
      cert: 'CONSUL_CLIENT_CERT',
      key: 'CONSUL_CLIENT_KEY',
      servername: 'CONSUL_TLS_SERVER_NAME',
      token: 'CONSUL_HTTP_TOKEN',
      tokenFile: 'CONSUL_HTTP_TOKEN_FILE',
      basicAuth: 'CONSUL_HTTP_AUTH',
    },
    prepare: async (url) => {
      const options = given({
        ...(await commonOptions(url)),
        url: httpUrls(url),
        token:
          (url.has('tokenFile') ? undefined : url.get('token')) ?? (await url.file('tokenFile')),
        datacenter: url.get('dc'),
        connectionsMax: url.number('connectionsMax'),
      });
      return (more) => connectConsul({ ...options, ...more });
    },
  },
  etcd: {
    port: 2379,
    isTlsByFiles: true,
    settings: ['prefix', 'grpcPrefix', 'user', 'passwordFile'],
    variables: {
      servers: 'ETCDCTL_ENDPOINTS',
      plain: 'ETCDCTL_INSECURE_TRANSPORT',
      skipVerify: 'ETCDCTL_INSECURE_SKIP_TLS_VERIFY',
      ca: 'ETCDCTL_CACERT',
      cert: 'ETCDCTL_CERT',
      key: 'ETCDCTL_KEY',
      user: 'ETCDCTL_USER',
      password: 'ETCDCTL_PASSWORD',
    },
    prepare: async (url) => {
      const options = given({
        ...(await commonOptions(url)),
        ...(await loginOf(url)),
        url: httpUrls(url),
        prefix: url.get('prefix'),
        grpcPrefix: url.get('grpcPrefix'),
      });
      return (more) => connectEtcd({ ...options, ...more });
    },
  },
  zookeeper: {
    port: 2181,
    writesMax: 256,
    isTlsByFiles: true,
    settings: ['path', 'curatorPath', 'user', 'passwordFile'],
    // ZooKeeper's own tool has no such variables, so Folkmoot defines them.
    variables: {
      ca: 'ZOOKEEPER_CACERT',
      cert: 'ZOOKEEPER_CERT',
      key: 'ZOOKEEPER_KEY',
      user: 'ZOOKEEPER_USER',
      password: 'ZOOKEEPER_PASSWORD',
      previousPassword: 'ZOOKEEPER_PREVIOUS_PASSWORD',
    },
    prepare: async (url) => {
      const options = given({
        ...(await commonOptions(url)),
        ...(await loginOf(url)),
        servers: url.hosts.join(',') + url.path,
        previousPassword: url.get('previousPassword'),
        path: url.get('path'),
        curatorPath: url.get('curatorPath'),
      });
      return (more) => connectZooKeeper({ ...options, ...more });
    },
  },
};

async function commonOptions(url: ServerUrl): Promise<Renewable<ServerRegistryOptions>> {
  return given({
    tls: await url.tls(),
    address: url.get('address'),
    ttlMs: url.number('ttlMs'),
    connectTimeoutMs: url.number('connectTimeoutMs'),
  });
}

function httpUrls(url: ServerUrl): readonly string[] {
  const login = url.get('basicAuth')?.split(':').map(encodeURIComponent).join(':');
  return url.hosts.map((host) => {
    const authority = login === undefined || host.includes('@') ? host : `${login}@${host}`;
    return `http${url.isTls ? 's' : ''}://${authority}${url.path}`;
  });
}

/** As with `etcdctl`, the user may have the form `name:password`. */
async function loginOf(url: ServerUrl): Promise<Renewable<Pick<EtcdOptions, 'user' | 'password'>>> {
  const [user = '', rest = ''] = (url.get('user') ?? '').split(/:(.*)/s);
  if (user === '' && !url.has('passwordFile')) return {};
  return { user, password: (await url.file('passwordFile')) ?? url.get('password') ?? rest };
}
