/**
 * Reads all instances of a datacenter from one response: the list of nodes that Consul's web interface uses.
 *
 * No documented endpoint tells which service has changed. So other readers either hold a connection for each service,
 * as Prometheus does, or read every service after each change, as Traefik does. Neither suits a library that runs in
 * every process. HashiCorp does not promise to keep this endpoint, so `SharedWatch` can do without it.
 */

import { nameKey } from '../../model/services/service.ts';
import type { ServiceCheck } from './consul-audit.ts';
import type { ConsulInstance } from './consul-layout.ts';

export const nodeDumpQuery = { path: ['internal', 'ui', 'nodes'], isOptional: true };

interface DumpedNode {
  readonly Node: string;
  readonly Address: string;
  /** Set for a node that another cluster has exported. A look-up of a service does not return such nodes. */
  readonly PeerName?: string;
  readonly Services: readonly ConsulInstance['Service'][] | null;
  readonly Checks: readonly ServiceCheck[] | null;
}

/** Returns what `/v1/health/service/:name` would return, by {@link nameKey}. Throws if `dump` has another form. */
export function instancesIn(dump: unknown): ReadonlyMap<string, readonly ConsulInstance[]> {
  const byService = new Map<string, ConsulInstance[]>();
  for (const { Node, Address, PeerName, Services, Checks } of dump as readonly DumpedNode[]) {
    if (Services === undefined || Checks === undefined)
      throw new Error('a node lacks its services or checks');
    if (PeerName) continue;
    const checks = new Map<string, ServiceCheck[]>();
    for (const check of Checks ?? []) add(checks, nameKey(check.ServiceID), check);
    for (const Service of Services ?? []) {
      const all = ['', nameKey(Service.ID)].flatMap((id) => checks.get(id) ?? []);
      add(byService, nameKey(Service.Service), { Node: { Node, Address }, Service, Checks: all });
    }
  }
  return byService;
}

function add<T>(groups: Map<string, T[]>, key: string, item: T): void {
  groups.getOrInsert(key, []).push(item);
}
