/** The rules by which the members of Consul's LAN pool accept each other, applied to the nodes that a join finds. */

import type { Tags } from '../model/member.ts';

/** The pool to which this node belongs. */
export interface ConsulPool {
  readonly datacenter: string;
  /** Empty: the default segment. */
  readonly segment: string;
}

interface Found {
  readonly name: string;
  readonly tags: Tags;
}

/**
 * Why the nodes that a join has found do not belong to this pool; `undefined` if they do. Consul applies the same
 * rules, but only logs its refusal. Without this check, a join that Consul refuses would look like a success.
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

/** Members without a Consul role, such as plain Serf agents, have no datacenter, and Consul does not require one. */
function isConsul(tags: Tags): boolean {
  const role = tags.get('role');
  return role === 'consul' || role === 'node';
}

/** In the WAN pool, a server's name ends in its datacenter. A server announces its WAN port only in the LAN pool. */
function isWanServer({ name, tags }: Found): boolean {
  const isNamedSo = name.endsWith(`.${tags.get('dc') ?? ''}`);
  return tags.get('role') === 'consul' && isNamedSo && !tags.has('wan_join_port');
}
