/** Validates the options and opens a registry on ZooKeeper. */

import type { Login } from '../settings/access-options.ts';
import { CredentialSource } from '../settings/credentials.ts';
import type { Renewable } from '../settings/credentials.ts';
import { openServerRegistry } from '../server-registry.ts';
import { resolveServerOptions, serverRegistryOptions } from '../settings/server-options.ts';
import type { ServerRegistryOptions } from '../settings/server-options.ts';
import { privateAddress } from '../../node/joining/advertise.ts';
import { parseHostPort } from '../../model/addresses/host-port.ts';
import { optionError, refuseUnknown } from '../../node/options/option-values.ts';
import type { FolkmootRegistry } from '../../registry/partitions/api.ts';
import { withoutLogin } from '../../system/secrets/secrets.ts';
import { ZkClient } from './zk-client.ts';
import type { ZkServer } from './zk-client.ts';
import { ZooKeeperBackend } from './zookeeper-backend.ts';
import { isPath } from './zookeeper-layout.ts';

/** The options of `connectZooKeeper`. */
export interface ZooKeeperOptions extends ServerRegistryOptions {
  /**
   * The hosts and ports of the servers, with an optional chroot path, such as `'zk-1:2181,zk-2:2181/chroot'`. Default
   * `'127.0.0.1:2181'`.
   */
  readonly servers?: string | readonly string[];
  /**
   * The user name for `digest` authentication. Requires `password`. If you set `user`, other users get read-only access
   * to the paths that this registry creates.
   */
  readonly user?: string;
  readonly password?: string;
  /** The password that `password` replaces. The registry gives the new one access to the services that it registers. */
  readonly previousPassword?: string;
  /** The base path of the full service records. Default `'/folkmoot/services'`. */
  readonly path?: string;
  /** The base path of Curator's service discovery. Default `'/folkmoot/curator'`. */
  readonly curatorPath?: string;
}

const zooKeeperOptions = [
  'servers',
  'user',
  'password',
  'previousPassword',
  'path',
  'curatorPath',
] as const satisfies readonly (keyof ZooKeeperOptions)[];

/** The default values of the options that only {@link connectZooKeeper} has. */
export const zooKeeperDefaults = Object.freeze({
  servers: '127.0.0.1:2181',
  path: '/folkmoot/services',
  curatorPath: '/folkmoot/curator',
});

const defaultPort = 2_181;

/**
 * Connects to ZooKeeper, and resolves after the first complete read of the services.
 *
 * @throws FolkmootError `ERR_OPTION` for an invalid option, `ERR_BACKEND` if ZooKeeper refuses a request, or
 * `ERR_BACKEND_CONNECTION` if ZooKeeper cannot be reached.
 * @example
 * ```ts
 * const registry = await connectZooKeeper({ servers: ['zk-1:2181', 'zk-2:2181'] });
 * await registry.serve('web', server.listen(8080));
 * ```
 */
export async function connectZooKeeper(
  options: Renewable<ZooKeeperOptions> = {},
): Promise<FolkmootRegistry> {
  refuseUnknown('', options, [...serverRegistryOptions, ...zooKeeperOptions]);
  const resolved = resolveServerOptions(options);
  const { servers: input, path, curatorPath } = { ...zooKeeperDefaults, ...options };
  const { servers, chroot } = parseServers(input);
  const paths = {
    services: chroot + parsePath('path', path),
    curator: chroot + parsePath('curatorPath', curatorPath),
  };
  const [one, other] = [`${paths.services}/`, `${paths.curator}/`];
  if (one.startsWith(other) || other.startsWith(one)) {
    throw optionError('curatorPath', curatorPath, 'Neither path may be inside the other.');
  }
  const credentials = await CredentialSource.open(options, resolved);
  const client = new ZkClient({
    servers,
    credentials,
    previous: previousLogin(credentials.latest.login, options.previousPassword),
    timeoutMs: resolved.ttlMs,
  });
  const { services } = resolved;
  const backend = new ZooKeeperBackend(client, { paths, services, ownAddress });
  return openServerRegistry(backend, resolved);
}

function previousLogin(login: Login | undefined, password: unknown): Login | undefined {
  if (password === undefined || password === '') return undefined;
  if (login !== undefined && typeof password === 'string') return { ...login, password };
  throw optionError(
    'previousPassword',
    '(hidden)',
    'Give a string, together with user and password.',
  );
}

/** Returns the private IP address that a gossip node would advertise, or 127.0.0.1 if the machine has none. */
function ownAddress(): string {
  try {
    return privateAddress({ ip: '0.0.0.0', port: 0 }).ip;
  } catch {
    return '127.0.0.1';
  }
}

function parseServers(input: unknown): {
  readonly servers: readonly ZkServer[];
  readonly chroot: string;
} {
  const text = Array.isArray(input) ? input.join(',') : input;
  if (typeof text === 'string' && /^[^/]*@/.test(text))
    throw optionError('servers', withoutLogin(text), 'Give the login as user and password.');
  const { hosts = '', chroot = '' } =
    /^(?<hosts>[^/]+)(?<chroot>\/.*)?$/.exec(typeof text === 'string' ? text : '')?.groups ?? {};
  const servers = hosts.split(',').map((server) => {
    const { host = '', port = defaultPort } = parseHostPort(server.trim()) ?? {};
    if (host !== '') return { host, port };
    throw optionError('servers', input, "Give servers such as 'zk-1:2181,zk-2:2181'.");
  });
  return { servers, chroot: chroot === '' || chroot === '/' ? '' : parsePath('servers', chroot) };
}

/** Validates a ZooKeeper path and removes a trailing slash. */
function parsePath(option: string, value: unknown): string {
  const path = typeof value === 'string' ? value.replace(/\/$/, '') : '';
  if (isPath(path)) return path;
  throw optionError(option, value, "Give a path such as '/folkmoot'.");
}
