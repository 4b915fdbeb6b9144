/** The table of server kinds, by URL scheme. Each entry says how to connect to that kind of server. */

import { errorMessage } from '../../model/error-message.ts';
import type { ServerRegistryOptions } from '../server-options.ts';
import { connectConsul } from '../consul/connect-consul.ts';
import { connectEtcd } from '../etcd/connect-etcd.ts';
import { FolkmootError } from '../../model/error.ts';
import type { Registry } from '../../registry/api.ts';
import type { CheckTlsInput } from '../../registry/options/check-input.ts';
import { readBytes } from '../../system/read-text.ts';
import { connectZooKeeper } from '../zookeeper/connect-zookeeper.ts';

export type Variables = Readonly<Record<string, string | undefined>>;

export interface ServerLocation {
  /** The servers, each as `host:port`. */
  readonly hosts: readonly string[];
  readonly isTls: boolean;
  readonly settings: ReadonlyMap<string, string>;
}

export interface ServerKind {
  /** The default port. */
  readonly port: number;
  /** The query parameters that the URL may have, besides `tls`. */
  readonly settings: readonly string[];
  /** Connects to the server. Reads secrets from environment variables, such as `CONSUL_HTTP_TOKEN`. */
  connect(
    place: ServerLocation,
    options: ServerRegistryOptions,
    environment: Variables,
  ): Promise<Registry>;
}

export const servers: Readonly<Record<string, ServerKind>> = {
  consul: {
    port: 8500,
    settings: ['dc'],
    connect: (place, options, environment) => {
      const datacenter = place.settings.get('dc');
      const token = environment['CONSUL_HTTP_TOKEN'] ?? '';
      return connectConsul({
        ...options,
        url: urlsOf(place),
        ...tlsOf(environment, 'CONSUL_CACERT'),
        ...(token !== '' && { token }),
        ...(datacenter !== undefined && { datacenter }),
      });
    },
  },
  etcd: {
    port: 2379,
    settings: ['prefix', 'grpcPrefix'],
    connect: (place, options, environment) => {
      const { settings } = place;
      const [prefix, grpcPrefix] = [settings.get('prefix'), settings.get('grpcPrefix')];
      return connectEtcd({
        ...options,
        url: urlsOf(place),
        ...tlsOf(environment, 'ETCDCTL_CACERT'),
        ...loginOf(environment['ETCDCTL_USER'], environment['ETCDCTL_PASSWORD']),
        ...(prefix !== undefined && { prefix }),
        ...(grpcPrefix !== undefined && { grpcPrefix }),
      });
    },
  },
  zookeeper: {
    port: 2181,
    settings: ['path', 'curatorPath'],
    // ZooKeeper's CLI has no environment variables for secrets. So Folkmoot defines the `ZOOKEEPER_*` variables.
    connect: ({ hosts, isTls, settings }, options, environment) => {
      const [path, curatorPath] = [settings.get('path'), settings.get('curatorPath')];
      return connectZooKeeper({
        ...options,
        servers: hosts,
        ...(isTls && { tls: {}, ...tlsOf(environment, 'ZOOKEEPER_CACERT') }),
        ...loginOf(environment['ZOOKEEPER_USER'], environment['ZOOKEEPER_PASSWORD']),
        ...(path !== undefined && { path }),
        ...(curatorPath !== undefined && { curatorPath }),
      });
    },
  },
};

function urlsOf({ hosts, isTls }: ServerLocation): readonly string[] {
  return hosts.map((host) => `http${isTls ? 's' : ''}://${host}`);
}

/** Builds the credentials for a server. As with `etcdctl`, `user` may have the form `name:password`. */
function loginOf(
  user = '',
  password?: string,
): { readonly user?: string; readonly password?: string } {
  const [name = '', rest = ''] = user.split(/:(.*)/s);
  return name === '' ? {} : { user: name, password: password ?? rest };
}

/** Maximum size of a file of CA certificates: about four times an operating system's whole CA bundle. */
export const caFileBytesMax = 1024 * 1024;

/** Reads the CA certificate from a file. The environment variable `variable` holds the file's path. */
function tlsOf(environment: Variables, variable: string): { readonly tls?: CheckTlsInput } {
  const path = environment[variable] ?? '';
  if (path === '') return {};
  try {
    return { tls: { ca: readBytes(path, caFileBytesMax) } };
  } catch (cause) {
    const reason = errorMessage(cause);
    throw new FolkmootError('ERR_OPTION', `$${variable} cannot be read: ${reason}`, {
      value: path,
    });
  }
}
