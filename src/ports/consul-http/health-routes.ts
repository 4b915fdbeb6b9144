/** The endpoints `health/…`: services with their checks, and lists of checks. */

import type { ServiceInstance } from '../../registry/api.ts';
import { filterAndSort } from './filter-and-sort.ts';
import { hasMeta, isIn } from './catalog-routes.ts';
import { nodeChecks, serviceChecks } from './check-shapes.ts';
import type { HealthCheck } from './check-shapes.ts';
import type { ConsulCluster } from './cluster.ts';
import { booleanOf, ConsulError, wanted } from './consul-request.ts';
import { filterFields } from './filter/filter-fields.ts';
import type { ReadRoute, Routes } from './route.ts';
import { entryOf, isPassing } from './service-entry.ts';

export const healthRoutes: Routes<ReadRoute> = {
  'health/service': entries,
  'health/checks': (name, query, cluster) => ({
    key: `health/${wanted(name, 'service name')}`,
    read: checksIn(query, cluster, () =>
      cluster
        .instances(name)
        .filter(isIn(cluster, query))
        .flatMap((instance) => serviceChecks(instance, cluster.context)),
    ),
  }),
  'health/node': (name, query, cluster) => ({
    key: `checks/${wanted(name, 'node name')}`,
    read: checksIn(query, cluster, () => checksOf(name, cluster)),
  }),
  'health/state': (name, query, cluster) => {
    const state = wanted(name, 'check state');
    const isWanted = ({ Status }: HealthCheck): boolean => state === 'any' || Status === state;
    return {
      key: 'checks',
      read: checksIn(query, cluster, () => allChecks(query, cluster).filter(isWanted)),
    };
  },
};

function entries(...[name, query, cluster]: Parameters<ReadRoute>): ReturnType<ReadRoute> {
  const mustPass = booleanOf(query.get('passing'));
  if (mustPass === undefined) throw new ConsulError(400, 'Invalid value for ?passing');
  const arrange = filterAndSort(query, cluster, filterFields.entry);
  const instances = (): readonly ServiceInstance[] =>
    cluster.instances(name).filter(isIn(cluster, query));
  return {
    key: `health/${wanted(name, 'service name')}`,
    read: () => {
      const isPlain = !query.has('filter') && !query.has('near') && !query.has('pretty');
      if (isPlain) return cluster.entryTexts.listOf(instances, mustPass);
      const found = instances()
        .map((instance) => entryOf(instance, cluster.context))
        .filter((entry) => !mustPass || isPassing(entry));
      return arrange(found, ({ Node }) => Node?.Node ?? '');
    },
  };
}

function checksIn(
  query: URLSearchParams,
  cluster: ConsulCluster,
  read: () => readonly HealthCheck[],
): () => readonly HealthCheck[] {
  const arrange = filterAndSort(query, cluster, filterFields.check);
  return () => arrange(read(), ({ Node }) => Node);
}

function checksOf(name: string, cluster: ConsulCluster): readonly HealthCheck[] {
  const member = cluster.member(name);
  if (member === undefined) return [];
  const instances = cluster.instancesOf(member.name);
  return [
    ...nodeChecks(member, cluster.context),
    ...instances.flatMap((instance) => serviceChecks(instance, cluster.context)),
  ];
}

function allChecks(query: URLSearchParams, cluster: ConsulCluster): readonly HealthCheck[] {
  const members = cluster.members.filter(({ tags }) => hasMeta(tags, query));
  const instances = cluster.allInstances().filter(isIn(cluster, query));
  return [
    ...members.flatMap((member) => nodeChecks(member, cluster.context)),
    ...instances.flatMap((instance) => serviceChecks(instance, cluster.context)),
  ];
}
