/** Converts members and instances to the form that the web page shows. */

import { capabilityKey } from '../../catalogue/capability.ts';
import type { Timeline } from '../../journal/timeline.ts';
import { formatAddress } from '../../model/addresses/address.ts';
import { endpointOf } from '../../model/addresses/endpoint.ts';
import type { Member } from '../../model/members/member.ts';
import { partitionsMetaKey } from '../../model/services/partitions-meta.ts';
import { nodeRecordService } from '../../model/services/service.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { isHealthy } from '../../registry/lookup/selection.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import type { InstanceKey, InstanceScope, ShownInstance, ShownNode } from './protocol.ts';
import type { JudgedInstance } from './summaries.ts';

export function toShownNode(member: Member, timeline: Timeline): ShownNode {
  const { name, ip, port, status, tags } = member;
  return {
    name,
    address: formatAddress({ ip, port }),
    status,
    since: timeline.sinceOf(member),
    isFirstSight: timeline.isFirstSight(name),
    // Hide the registry's internal tag, because it means nothing to users.
    tags: [...tags].filter(([key]) => key !== capabilityKey),
  };
}

export function toShownInstance(instance: JudgedInstance): ShownInstance {
  const { service, id, node, tags, meta, zone, mode, status, avoidance } = instance;
  const { checks, nodeStatus, nodeHealth, maintenanceReason, nodeMaintenanceReason } = instance;
  const tagged = Object.entries(instance.taggedAddresses ?? {});
  return {
    service,
    id,
    node,
    address: endpointOf(instance),
    taggedAddresses: tagged.map(([name, address]) => [name, endpointOf(address)]),
    tags,
    meta: Object.entries(meta).filter(([key]) => key !== partitionsMetaKey),
    zone,
    mode,
    maintenanceReason,
    nodeMaintenanceReason,
    nodeHealth,
    status,
    checks,
    nodeStatus,
    isUsable: isHealthy(instance),
    isLongGone: instance.isLongGone,
    avoidance,
  };
}

export function instanceKeyOf({ service, node, id }: ServiceInstance): InstanceKey {
  return [service, node, id];
}

/** The instances of a view, with the record of its node, or the records whose checks can explain a service's status. */
export function listedIn(
  scope: InstanceScope,
  registry: Pick<ServiceRegistry, 'listed' | 'offeredBy' | 'nodeRecord'>,
): readonly ServiceInstance[] {
  if ('node' in scope) {
    const own = registry.nodeRecord(scope.node);
    return [...registry.offeredBy(scope.node), ...(own === undefined ? [] : [own])];
  }
  const failing = registry.listed(nodeRecordService).filter(({ status }) => status !== 'passing');
  return [...registry.listed(scope.service), ...failing];
}
