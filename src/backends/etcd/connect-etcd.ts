/** Validates the options and opens a registry on etcd. */

import { CredentialSource } from '../settings/credentials.ts';
import type { Renewable } from '../settings/credentials.ts';
import { openServerRegistry } from '../server-registry.ts';
import {
  requestTimeoutMsOf,
  resolveServerOptions,
  serverRegistryOptions,
} from '../settings/server-options.ts';
import type { ServerRegistryOptions } from '../settings/server-options.ts';
import { parseUrls } from '../settings/access-options.ts';
import { optionError, refuseUnknown } from '../../node/options/option-values.ts';
import type { FolkmootRegistry } from '../../registry/partitions/api.ts';
import { EtcdBackend } from './etcd-backend.ts';
import { EtcdClient } from './etcd-client.ts';

/** The options of `connectEtcd`. */
export interface EtcdOptions extends ServerRegistryOptions {
  /** The client URL of an etcd member, or an array of URLs. Default `'http://127.0.0.1:2379'`. */
  readonly url?: string | readonly string[];
  /**
   * The user name. If you set it, also set `password`. The user needs permission to read and write all keys under
   * `prefix` and `grpcPrefix`.
   */
  readonly user?: string;
  readonly password?: string;
  /** The key prefix of the full service records. Default `'folkmoot/services/'`. */
  readonly prefix?: string;
  /** The key prefix under which gRPC clients find the endpoints. Default `'folkmoot/grpc/'`. */
  readonly grpcPrefix?: string;
}

const etcdOptions = [
  'url',
  'user',
  'password',
  'prefix',
  'grpcPrefix',
] as const satisfies readonly (keyof EtcdOptions)[];

/** The default values of the options that only {@link connectEtcd} has. */
export const etcdDefaults = Object.freeze({
  url: 'http://127.0.0.1:2379',
  prefix: 'folkmoot/services/',
  grpcPrefix: 'folkmoot/grpc/',
});

/**
 * Connects to etcd, and resolves after the first complete read of the services.
 *
 * @throws FolkmootError `ERR_OPTION` for an invalid option, `ERR_BACKEND` if etcd refuses a request, or
 * `ERR_BACKEND_CONNECTION` if etcd cannot be reached.
 * @example
 * ```ts
 * const registry = await connectEtcd({ url: ['https://etcd-1:2379', 'https://etcd-2:2379'] });
 * await registry.serve('web', server.listen(8080));
 * ```
 */
export async function connectEtcd(options: Renewable<EtcdOptions> = {}): Promise<FolkmootRegistry> {
  refuseUnknown('', options, [...serverRegistryOptions, ...etcdOptions]);
  const resolved = resolveServerOptions(options);
  const { url, prefix, grpcPrefix } = { ...etcdDefaults, ...options };
  const prefixes = {
    services: parsePrefix('prefix', prefix),
    grpc: parsePrefix('grpcPrefix', grpcPrefix),
  };
  if (prefixes.services.startsWith(prefixes.grpc) || prefixes.grpc.startsWith(prefixes.services)) {
    throw optionError('grpcPrefix', grpcPrefix, 'Neither prefix may start with the other.');
  }
  const client = new EtcdClient({
    urls: parseUrls(url, etcdDefaults.url),
    credentials: await CredentialSource.open(options, resolved),
    timeoutMs: requestTimeoutMsOf(resolved.ttlMs),
  });
  const { ttlMs, services } = resolved;
  return openServerRegistry(new EtcdBackend(client, { ttlMs, services, prefixes }), resolved);
}

function parsePrefix(option: string, value: unknown): string {
  if (typeof value === 'string' && /[^/]/.test(value)) {
    return value.endsWith('/') ? value : `${value}/`;
  }
  throw optionError(option, value, "Give a key prefix, such as 'folkmoot/'.");
}
