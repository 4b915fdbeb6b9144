/** The endpoints `catalog/…`: members, services, and the services of a member. */

import type { Member } from '../../model/members/member.ts';
import { nameKey } from '../../model/services/service.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { perList } from '../../registry/lookup/per-list.ts';
import { filterOf, listOfTexts } from './filter-and-sort.ts';
import type { ConsulCluster } from './cluster.ts';
import { wanted } from './consul-request.ts';
import { parsedEntry } from './entry-texts.ts';
import type { Test } from './filter/compile-filter.ts';
import { filterFields } from './filter/filter-fields.ts';
import type { ReadRoute, Routes } from './route.ts';
import { metaOf, nodeServiceShape, nodeShape } from './shapes.ts';
import type { catalogServiceShape } from './shapes.ts';

export const catalogRoutes: Routes<ReadRoute> = {
  'catalog/nodes': (_, query, cluster) => {
    const list = listOfTexts(query, cluster, filterFields.node);
    return {
      key: 'nodes',
      read: () => cluster.texts.nodes.of(() => membersIn(cluster, query)).then(list),
    };
  },
  'catalog/services': (_, query, cluster) => {
    const test = filterOf(query, filterFields.catalogService);
    return {
      key: 'services',
      read: async () => {
        // Add a service named `consul`, because some clients expect it. Consul lists its own servers under that name.
        const hasServers =
          test === undefined && cluster.members.some(({ tags }) => hasMeta(tags, query));
        const services = await servicesIn(cluster, query, test);
        return { ...(hasServers && { consul: [] }), ...Object.fromEntries(services) };
      },
    };
  },
  'catalog/service': (name, query, cluster) => {
    const list = listOfTexts(query, cluster, filterFields.catalogService);
    return {
      key: `service/${wanted(name, 'service name')}`,
      read: () =>
        cluster.texts.catalog
          .of(() => cluster.instances(name).filter(isIn(cluster, query)))
          .then(list),
    };
  },
  'catalog/node': (name, query, cluster) => {
    const services = servicesOf(query, cluster);
    return {
      key: `offers/${wanted(name, 'node name')}`,
      read: () => {
        const member = cluster.member(name);
        if (member === undefined) return null;
        const shown = services(member).map((service) => [service.ID, service]);
        return { Node: nodeShape(member, cluster.context), Services: Object.fromEntries(shown) };
      },
    };
  },
  'catalog/node-services': (name, query, cluster) => {
    const services = servicesOf(query, cluster);
    return {
      key: `offers/${wanted(name, 'node name')}`,
      read: () => {
        const member = cluster.member(name);
        if (member === undefined) return { Node: null, Services: null };
        return { Node: nodeShape(member, cluster.context), Services: services(member) };
      },
    };
  },
};

type Tagged = Pick<ServiceInstance, 'service' | 'tags'>;
type ServiceTags = readonly (readonly [name: string, tags: readonly string[]])[];

/** The selected services. Each registration wakes this list, so it reuses the work for all that has not changed. */
async function servicesIn(
  cluster: ConsulCluster,
  query: URLSearchParams,
  test: Test | undefined,
): Promise<ServiceTags> {
  const instances = () => cluster.allInstances().filter(isIn(cluster, query));
  if (test !== undefined) {
    const entries = (await cluster.texts.catalog.of(instances)).map(parsedEntry).filter(test);
    const shapes = entries as readonly ReturnType<typeof catalogServiceShape>[];
    return tagsByName(shapes.map((one) => ({ service: one.ServiceName, tags: one.ServiceTags })));
  }
  if (query.has('tag') || query.has('node-meta')) return tagsByName(instances());
  const names = [...cluster.registry.services.keys()];
  return names.flatMap((name) => tagsOfList(cluster.instances(name)));
}

/** Lists each spelling of a name, such as `web` and `Web`, as Consul does. */
function tagsByName(instances: readonly Tagged[]): ServiceTags {
  const byName = new Map<string, Set<string>>();
  for (const { service, tags } of instances) {
    const all = byName.getOrInsertComputed(service, () => new Set());
    for (const tag of tags) all.add(tag);
  }
  return Array.from(byName, ([name, tags]) => [name, [...tags]]);
}

const tagsOfList = perList(tagsByName);

/** Returns a function that lists a member's services. The function applies the URL parameter `filter`. */
function servicesOf(query: URLSearchParams, cluster: ConsulCluster) {
  const test = filterOf(query, filterFields.service);
  return ({ name }: Member) => {
    const instances = cluster.instancesOf(name);
    const services = instances.map((instance) => nodeServiceShape(instance, cluster.context));
    return test === undefined ? services : services.filter(test);
  };
}

/** Returns a predicate that tests whether an instance matches the URL parameters `tag` and `node-meta`. */
export function isIn(cluster: ConsulCluster, query: URLSearchParams) {
  const tags = [...new Set(query.getAll('tag').map(nameKey))];
  const isAnyNode = !query.has('node-meta');
  return (instance: ServiceInstance): boolean =>
    tags.every((tag) => instance.tags.some((each) => nameKey(each) === tag)) &&
    (isAnyNode || hasMeta(cluster.node.members.get(instance.node)?.tags ?? new Map(), query));
}

/** The members that match the URL parameter `node-meta`. */
export function membersIn(
  { members }: Pick<ConsulCluster, 'members'>,
  query: URLSearchParams,
): readonly Member[] {
  return query.has('node-meta') ? members.filter(({ tags }) => hasMeta(tags, query)) : members;
}

/** Whether a member's tags contain every key-value pair from the URL parameter `node-meta`. */
export function hasMeta(tags: ReadonlyMap<string, string>, query: URLSearchParams): boolean {
  return new Set(query.getAll('node-meta')).values().every((pair) => {
    const [key = '', ...value] = pair.split(':');
    return metaOf(tags)[key] === value.join(':');
  });
}
