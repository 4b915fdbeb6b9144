/** The public exports of `folkmoot/dns`, which serves members and services through DNS. */

import type { FolkmootNode } from '../../node/api.ts';
import { internalsOf } from '../../node/internals.ts';
import { parseSocketAddress, refuseUnknown } from '../../node/options/option-values.ts';
import { createRegistry } from '../../registry/create-registry.ts';
import { dnsPort } from './dns-limits.ts';
import { resolveZone } from './dns-options.ts';
import type { DnsZoneOptions } from './dns-options.ts';
import { DnsServer } from './dns-server.ts';
import type { DnsStats } from './dns-server.ts';
import { openDns } from './open-dns.ts';

/** The options of `serveDns`. */
export interface DnsOptions extends DnsZoneOptions {
  /** The address to listen on, for UDP and TCP. Default `127.0.0.1:8600`; port 0: any free port. */
  readonly listen?: string;
}

/**
 * Starts a DNS server for the members and services of a node's cluster. The server answers queries for names such as
 * `web.service.folkmoot` and `db-1.node.folkmoot`. This function opens the node's registry if it is not open yet. The
 * server closes when the node closes.
 *
 * @throws FolkmootError `ERR_OPTION`; `ERR_BIND`; `ERR_STATE` if the node is not up.
 * @example
 * ```ts
 * await serveDns(node, { listen: '127.0.0.1:8600' });
 * // dig @127.0.0.1 -p 8600 web.service.folkmoot SRV
 * ```
 */
export async function serveDns(node: FolkmootNode, options: DnsOptions = {}): Promise<DnsServer> {
  refuseUnknown('', options, ['listen', 'domains', 'datacenter', 'ttlSeconds']);
  const { listen = `127.0.0.1:${dnsPort}`, ...zone } = options;
  const address = parseSocketAddress('listen', listen, { ip: '127.0.0.1', port: dnsPort });
  const resolved = resolveZone(zone);
  // Open the registry first. Otherwise the server would answer that no service exists.
  const hasRegistry = internalsOf(node).openRegistry !== undefined;
  const opened = hasRegistry ? undefined : await createRegistry(node);
  try {
    return await openDns(node, address, resolved);
  } catch (error) {
    await opened?.close();
    throw error;
  }
}

export { dnsLimits } from './dns-limits.ts';
export type { Random } from '../../utils/random.ts';
export type { DnsLimits } from './dns-limits.ts';
export type { DnsAnswer, DnsQuestion, DnsRecord, Filled, Rcode, ReadyRecords } from './message.ts';
export { DnsServer };
export type { DnsStats, DnsZoneOptions };
