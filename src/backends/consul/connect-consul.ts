/** Opens a registry on Consul, and checks its options. */

import { filter, firstValueFrom } from 'rxjs';

import { openServerRegistry } from '../server-registry.ts';
import { resolveServerOptions, serverRegistryOptions } from '../server-options.ts';
import type { ServerRegistryOptions } from '../server-options.ts';
import { parseOptionalText, parseUrls } from '../access-options.ts';
import { parseInteger } from '../../model/parse-option.ts';
import { optionError, refuseUnknown } from '../../node/option-values.ts';
import type { FolkmootNode } from '../../node/api.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { Registry } from '../../registry/api.ts';
import { CatalogBackend } from './catalog-backend.ts';
import type { CatalogOwner } from './catalog-backend.ts';
import { ConsulBackend } from './consul-backend.ts';
import { ConsulClient } from './consul-client.ts';

export interface ConsulOptions extends ServerRegistryOptions {
  /**
   * The HTTP API of the agent on this machine, or of several agents. Default `'http://127.0.0.1:8500'`.
   */
  readonly url?: string | readonly string[];
  /** An ACL token. It needs `service:write` for what is registered, `service:read` and `node:read` for the rest. */
  readonly token?: string;
  /**
   * A node with the option `consul`, to which services then belong in the catalog, instead of to the agent. They
   * live as long as it does, without a TTL, and the registry closes when it leaves. `name` is then its name by
   * default. Default: none.
   */
  readonly node?: FolkmootNode;
  /** The datacenter to read from. Default: that of the agent, to which services are always registered. */
  readonly datacenter?: string;
  /**
   * Up to so many services are followed by one connection each; more share these. Default 8: Consul accepts 200
   * connections from all processes of one machine.
   */
  readonly connectionsMax?: number;
}

const consulOptions = [
  ...serverRegistryOptions,
  'url',
  'token',
  'node',
  'datacenter',
  'connectionsMax',
] as const satisfies readonly (keyof ConsulOptions)[];

export const consulDefaults = Object.freeze({ url: 'http://127.0.0.1:8500', connectionsMax: 8 });

/**
 * Connects to Consul, and resolves when all services were read.
 *
 * @throws FolkmootError `ERR_OPTION`; `ERR_BACKEND` if Consul refuses it; `ERR_BACKEND_CONNECTION`.
 */
export async function connectConsul(options: ConsulOptions = {}): Promise<Registry> {
  refuseUnknown('', options, consulOptions);
  const { node } = options;
  const owner = node === undefined ? undefined : ownerOf(node);
  const resolved = resolveServerOptions({ ...(owner && { name: owner.name }), ...options });
  const { url, connectionsMax } = { ...consulDefaults, ...options };
  const { token, datacenter } = options;
  const client = new ConsulClient({
    urls: parseUrls(url, consulDefaults.url),
    token: parseToken(token),
    tls: resolved.tls,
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
  // Programs without types may give anything.
  const tags = (node as Partial<FolkmootNode> | null)?.local?.tags;
  if (tags?.get('role') !== 'node' || !tags.has('dc')) {
    throw optionError('node', node, 'Give a node that was created with the option consul.');
  }
  return { name: node.name, ip: node.address.ip, isAlive: () => isInPool(node.state) };
}

function isInPool(state: FolkmootNode['state']): boolean {
  return state === 'alive' || state === 'restarting';
}

/** Takes the services out before the node goes, and reads no more. */
async function closeWith(node: FolkmootNode, registry: Registry, log: NodeLogger): Promise<void> {
  try {
    await firstValueFrom(node.state$.pipe(filter((state) => !isInPool(state))));
    await registry.close();
  } catch (error) {
    log.warn({ err: error }, 'the services of a node that leaves could not be deregistered');
  }
}

/** A token that was read from a file ends with a line break. */
function parseToken(value: unknown): string | undefined {
  const token = typeof value === 'string' ? value.trim() : value;
  if (token === undefined) return undefined;
  if (typeof token === 'string' && /^[\x21-\x7e]+$/.test(token)) return token;
  throw optionError('token', '(hidden)', 'Give the SecretID of an ACL token.');
}
