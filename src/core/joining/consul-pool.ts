/** Applies the admission rules of Consul's LAN gossip pool to the nodes that a join finds. */

import type { Tags } from '../../model/members/member.ts';

/** Identifies the Consul gossip pool to which this node belongs. */
export interface ConsulPool {
  readonly datacenter: string;
  /** The name of the Consul network segment. An empty string means the default segment. */
  readonly segment: string;
}

interface Found {
  readonly name: string;
  readonly tags: Tags;
}

/**
 * Returns the reason why the nodes of a join reply do not belong to this Consul pool, or `undefined` if they belong.
 * Consul applies the same rules, but refuses a join silently. Without this check, a refused join would seem to succeed.
 */
export function foreignPool(pool: ConsulPool, found: readonly Found[]): string | undefined {
  if (found.length > 0 && found.every(isWanServer)) {
    return "these are Consul's servers in their WAN pool, which takes no clients";
  }
  for (const { name, tags } of found) {
    const datacenter = tags.get('dc') ?? '';
    if (isConsul(tags) && datacenter !== pool.datacenter) {
      return `its member ${name} is in Consul's datacenter '${datacenter}', this node in '${pool.datacenter}'`;
    }
    const segment = tags.get('segment') ?? '';
    if (segment !== pool.segment) {
      return `its member ${name} is in Consul's segment '${segment}', this node in '${pool.segment}'`;
    }
  }
  return undefined;
}

/** Whether a member is a Consul agent (a server or a client), according to its tag `role`. */
function isConsul(tags: Tags): boolean {
  const role = tags.get('role');
  return role === 'consul' || role === 'node';
}

/** Whether a member is a server in Consul's WAN pool. Such a server is named `<node>.<dc>` and has no WAN port tag. */
function isWanServer({ name, tags }: Found): boolean {
  const isNamedSo = name.endsWith(`.${tags.get('dc') ?? ''}`);
  return tags.get('role') === 'consul' && isNamedSo && !tags.has('wan_join_port');
}
