/** Validates the options and opens a registry on Consul. */

import { filter, firstValueFrom } from 'rxjs';

import { CredentialSource } from '../settings/credentials.ts';
import type { Renewable } from '../settings/credentials.ts';
import { openServerRegistry } from '../server-registry.ts';
import { resolveServerOptions, serverRegistryOptions } from '../settings/server-options.ts';
import type { ServerRegistryOptions } from '../settings/server-options.ts';
import { parseOptionalText, parseUrls } from '../settings/access-options.ts';
import { parseInteger } from '../../options/parse-option.ts';
import { optionError, refuseUnknown } from '../../node/options/option-values.ts';
import type { FolkmootNode } from '../../node/api.ts';
import { internalsOf } from '../../node/internals.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { Registry } from '../../registry/api.ts';
import type { FolkmootRegistry } from '../../registry/partitions/api.ts';
import { CatalogBackend } from './catalog-backend.ts';
import type { CatalogOwner } from './catalog-backend.ts';
import { ConsulBackend } from './consul-backend.ts';
import { ConsulClient } from './consul-client.ts';

/** The options of `connectConsul`. */
export interface ConsulOptions extends ServerRegistryOptions {
  /** The URL of the local agent's HTTP API, or an array of URLs. Default `'http://127.0.0.1:8500'`. */
  readonly url?: string | readonly string[];
  /** An ACL token. It needs `service:write` to register services, and `service:read` and `node:read` to read them. */
  readonly token?: string;
  /**
   * A Folkmoot node that replaces the Consul agent as the owner of the services. The node must be created with the
   * `consul` option. The services then have no TTL, and live as long as the node does. The registry closes when the
   * node leaves. The registry's `name` defaults to the node's name. Default: none.
   */
  readonly node?: FolkmootNode;
  /**
   * The datacenter to read from. Services are always registered in the agent's datacenter. Default: the agent's
   * datacenter.
   */
  readonly datacenter?: string;
  /**
   * The maximum number of connections for watching services. If there are enough connections, each service gets its own
   * connection. Otherwise one query watches them all. Default 8.
   */
  readonly connectionsMax?: number;
}

const consulOptions = [
  'url',
  'token',
  'node',
  'datacenter',
  'connectionsMax',
] as const satisfies readonly (keyof ConsulOptions)[];

/** The default values of the options that only {@link connectConsul} has. */
export const consulDefaults = Object.freeze({ url: 'http://127.0.0.1:8500', connectionsMax: 8 });

/**
 * Connects to Consul, and resolves after the first complete read of the services.
 *
 * @throws FolkmootError `ERR_OPTION` for an invalid option, `ERR_BACKEND` if Consul refuses a request, or
 * `ERR_BACKEND_CONNECTION` if Consul cannot be reached.
 * @example
 * ```ts
 * const registry = await connectConsul({ url: 'http://127.0.0.1:8500' });
 * await registry.serve('web', server.listen(8080));
 * ```
 */
export async function connectConsul(
  options: Renewable<ConsulOptions> = {},
): Promise<FolkmootRegistry> {
  refuseUnknown('', options, [...serverRegistryOptions, ...consulOptions]);
  const { node } = options;
  const owner = node === undefined ? undefined : ownerOf(node);
  const resolved = resolveServerOptions({ ...(owner && { name: owner.name }), ...options });
  const { url, connectionsMax } = { ...consulDefaults, ...options };
  const { datacenter } = options;
  const client = new ConsulClient({
    urls: parseUrls(url, consulDefaults.url),
    credentials: await CredentialSource.open(options, resolved),
  });
  const agent = new ConsulBackend(client, {
    ttlMs: resolved.ttlMs,
    datacenter: parseOptionalText('datacenter', datacenter),
    services: resolved.services,
    connectionsMax: parseInteger('connectionsMax', connectionsMax, { min: 1, max: 10_000 }),
  });
  if (node === undefined || owner === undefined) return openServerRegistry(agent, resolved);
  const registry = await openServerRegistry(new CatalogBackend(client, agent, owner), resolved);
  void closeWith(node, registry, resolved.log);
  return registry;
}

function ownerOf(node: FolkmootNode): CatalogOwner {
  // JavaScript callers may pass any value.
  const tags = (node as Partial<FolkmootNode> | null)?.local?.tags;
  if (tags?.get('role') !== 'node' || !tags.has('dc')) {
    throw optionError('node', node, 'Give a node that was created with the option consul.');
  }
  const isShared = internalsOf(node).idSuffix !== undefined;
  const ownedSince = isShared ? 0 : performance.timeOrigin;
  return { name: node.name, ip: node.address.ip, ownedSince, isAlive: () => isInPool(node.state) };
}

function isInPool(state: FolkmootNode['state']): boolean {
  return state === 'alive' || state === 'restarting';
}

/** Closes the registry when the node starts to leave, so that the services are deregistered before the node is gone. */
async function closeWith(node: FolkmootNode, registry: Registry, log: NodeLogger): Promise<void> {
  try {
    await firstValueFrom(node.state$.pipe(filter((state) => !isInPool(state))));
    await registry.close();
  } catch (error) {
    log.warn({ err: error }, 'the services of a node that leaves could not be deregistered');
  }
}
