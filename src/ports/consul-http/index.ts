/** The public exports of `folkmoot/consul-http`, which serves members and services through Consul's HTTP API. */

import { parseBoolean } from '../../options/parse-option.ts';
import { dnsDefaults } from '../dns/dns-limits.ts';
import { resolveZone } from '../dns/dns-options.ts';
import type { FolkmootNode } from '../../node/api.ts';
import { internalsOf } from '../../node/internals.ts';
import { parseSocketAddress, refuseUnknown } from '../../node/options/option-values.ts';
import { createRegistry } from '../../registry/create-registry.ts';
import { consulHttpPort, resolveAccess } from './access.ts';
import type { AccessOptions } from './access.ts';
import type { ConsulHttpServer } from './consul-http-server.ts';
import { consulHandler, openConsulHttp } from './open-consul-http.ts';
import type { ConsulHandler, ConsulApiOptions } from './open-consul-http.ts';
import { resolveServerTls } from './server-tls.ts';
import type { ServerTlsOptions } from './server-tls.ts';

/** The options of `createConsulHandler`. */
export interface ConsulHttpOptions extends AccessOptions {
  /** The datacenter name that Consul's clients use for the whole cluster. Default `dc1`. */
  readonly datacenter?: string;
  /**
   * Whether to answer reads of the key-value store with "no such key", for clients that have defaults for their keys.
   * Writes are always refused. Default false: reads are refused too.
   */
  readonly emptyKv?: boolean;
}

/** The options of `serveConsulHttp`. */
export interface ConsulHttpServerOptions extends ConsulHttpOptions {
  /** The address to listen on. Default `127.0.0.1:8500`; port 0: any free port. */
  readonly listen?: string;
  /** Certificates for serving HTTPS. To renew them, call the server's `setTls`. Default: plain HTTP. */
  readonly tls?: ServerTlsOptions;
}

const names = [
  'datacenter',
  'emptyKv',
  'readToken',
  'writeToken',
  'hosts',
  'scriptChecks',
] as const;

/**
 * Creates a request listener that you can mount in any HTTP server. The listener answers `/v1/…` as a Consul agent
 * does. This function opens the node's registry if the registry is not open yet.
 *
 * @throws FolkmootError `ERR_OPTION`; `ERR_STATE` if the node is not up.
 */
export async function createConsulHandler(
  node: FolkmootNode,
  options: ConsulHttpOptions = {},
): Promise<ConsulHandler> {
  refuseUnknown('', options, names);
  const resolved = resolveOptions(options);
  await openRegistryOf(node);
  return consulHandler(node, resolved);
}

/**
 * Starts a server for Consul's HTTP API. The server closes when the node closes.
 *
 * @throws FolkmootError `ERR_OPTION`; `ERR_BIND`; `ERR_STATE` if the node is not up.
 * @example
 * ```ts
 * await serveConsulHttp(node, { listen: '127.0.0.1:8500' });
 * // curl http://127.0.0.1:8500/v1/health/service/web
 * ```
 */
export async function serveConsulHttp(
  node: FolkmootNode,
  options: ConsulHttpServerOptions = {},
): Promise<ConsulHttpServer> {
  refuseUnknown('', options, ['listen', 'tls', ...names]);
  const { listen = `127.0.0.1:${consulHttpPort}`, tls: given, ...rest } = options;
  const tls = given === undefined ? undefined : resolveServerTls(given);
  const address = parseSocketAddress('listen', listen, { ip: '127.0.0.1', port: consulHttpPort });
  const resolved = resolveOptions(rest);
  await openRegistryOf(node);
  return openConsulHttp(node, { listen: address, tls }, resolved);
}

function resolveOptions({
  datacenter = dnsDefaults.datacenter,
  emptyKv = false,
  ...access
}: ConsulHttpOptions): ConsulApiOptions {
  return {
    datacenter: resolveZone({ datacenter }).datacenter,
    emptyKv: parseBoolean('emptyKv', emptyKv),
    ...resolveAccess(access),
  };
}

async function openRegistryOf(node: FolkmootNode): Promise<void> {
  if (internalsOf(node).openRegistry === undefined) await createRegistry(node);
}

export { consulHttpLimits } from './consul-http-limits.ts';
export type { AccessOptions, ConsulHandler, ConsulHttpServer, ServerTlsOptions };
