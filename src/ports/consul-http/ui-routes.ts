/** The endpoints `internal/ui/…` of Consul's own web interface: summaries of services and nodes. */

import type { Member } from '../../model/members/member.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { filterAndSort, filterOf } from './filter-and-sort.ts';
import { countChecks, nodeChecks, serviceChecks } from './check-shapes.ts';
import type { ConsulCluster } from './cluster.ts';
import { wanted } from './consul-request.ts';
import { filterFields } from './filter/filter-fields.ts';
import { entryOf } from './service-entry.ts';
import type { ReadRoute, Routes } from './route.ts';
import { nodeServiceShape, nodeShape } from './shapes.ts';
import type { ShapeContext } from './shapes.ts';

export const uiRoutes: Routes<ReadRoute> = {
  'internal/ui/services': (_, query, cluster) => {
    const test = filterOf(query, filterFields.entry);
    const { context } = cluster;
    return {
      key: 'all',
      read: () =>
        [...cluster.registry.services.keys()].toSorted().flatMap((name) => {
          const all = cluster.instances(name);
          const found = test ? all.filter((instance) => test(entryOf(instance, context))) : all;
          if (found.length === 0) return [];
          const tags = test ? tagsOf(found) : (cluster.registry.services.get(name)?.tags ?? []);
          return [summaryOf(name, found, tags, context)];
        }),
    };
  },
  'internal/ui/nodes': (_, query, cluster) => {
    const arrange = filterAndSort(query, cluster, filterFields.nodeInfo);
    return {
      key: 'all',
      read: () => {
        const byNode = instancesByNode(cluster);
        const nodes = cluster.members.map((member) =>
          nodeInfo(member, byNode.get(member.name) ?? [], cluster),
        );
        return arrange(nodes, ({ Node }) => Node);
      },
    };
  },
  'catalog/connect': none,
  'session/node': none,
  'internal/ui/node': (name, _, cluster) => ({
    key: `checks/${wanted(name, 'node name')}`,
    read: () => {
      const member = cluster.member(name);
      return member === undefined
        ? null
        : nodeInfo(member, cluster.instancesOf(member.name), cluster);
    },
  }),
};

/**
 * Returns a route that always answers with an empty list. Consul's web UI requests data about features that Folkmoot
 * lacks. The UI needs an answer to these requests before it can show a service or a node.
 */
function none(): ReturnType<ReadRoute> {
  return { key: 'none', read: () => [] };
}

function instancesByNode(cluster: ConsulCluster): ReadonlyMap<string, readonly ServiceInstance[]> {
  const byNode = new Map<string, ServiceInstance[]>();
  for (const instance of cluster.allInstances()) {
    byNode.getOrInsert(instance.node, []).push(instance);
  }
  return byNode;
}

function tagsOf(instances: readonly ServiceInstance[]): readonly string[] {
  return [...new Set(instances.flatMap(({ tags }) => tags))].toSorted();
}

function summaryOf(
  name: string,
  instances: readonly ServiceInstance[],
  tags: readonly string[],
  context: ShapeContext,
): object {
  const counts = countChecks(instances, context);
  return {
    Name: name,
    Tags: orNull(tags),
    Nodes: instances.map(({ node }) => node),
    InstanceCount: instances.length,
    ChecksPassing: counts.passing,
    ChecksWarning: counts.warning,
    ChecksCritical: counts.critical,
    ExternalSources: null,
    GatewayConfig: {},
  };
}

/** A member with its services and all checks. As in Consul, an empty list of tags is `null` on this endpoint. */
function nodeInfo(member: Member, instances: readonly ServiceInstance[], cluster: ConsulCluster) {
  const { context } = cluster;
  const { ID, Node, Address, TaggedAddresses, Meta } = nodeShape(member, context);
  const services = instances.map((instance) => nodeServiceShape(instance, context));
  const checks = [
    ...nodeChecks(member, context),
    ...instances.flatMap((instance) => serviceChecks(instance, context)),
  ];
  return {
    ID,
    Node,
    Address,
    TaggedAddresses,
    Meta,
    Services: services.map((service) => ({ ...service, Tags: orNull(service.Tags) })),
    Checks: checks.map((check) => ({ ...check, ServiceTags: orNull(check.ServiceTags) })),
  };
}

function orNull<T>(items: readonly T[]): readonly T[] | null {
  return items.length === 0 ? null : items;
}
