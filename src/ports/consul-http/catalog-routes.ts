/** The endpoints `catalog/…`: members, services, and the services of a member. */

import type { Member } from '../../model/member.ts';
import { nameKey } from '../../model/service.ts';
import type { ServiceInstance } from '../../registry/api.ts';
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
        const instances = () => cluster.allInstances().filter(isIn(cluster, query));
        const listed = test === undefined ? instances() : await passing(test, instances, cluster);
        // Add a service named `consul`, because some clients expect it. Consul lists its own servers under that name.
        const hasServers =
          test === undefined && cluster.members.some(({ tags }) => hasMeta(tags, query));
        const tagsByName = new Map<string, Set<string>>(hasServers ? [['consul', new Set()]] : []);
        for (const instance of listed) {
          const all = tagsByName.get(instance.service) ?? new Set();
          for (const tag of instance.tags) all.add(tag);
          tagsByName.set(instance.service, all);
        }
        return Object.fromEntries(Array.from(tagsByName, ([name, tags]) => [name, [...tags]]));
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

/** Filters instances by their cached entries. Each registration wakes the list, and to build all entries is slow. */
async function passing(
  test: Test,
  instances: () => readonly ServiceInstance[],
  { texts }: ConsulCluster,
): Promise<readonly Pick<ServiceInstance, 'service' | 'tags'>[]> {
  const entries = (await texts.catalog.of(instances)).map(parsedEntry).filter(test);
  return (entries as readonly ReturnType<typeof catalogServiceShape>[]).map(
    ({ ServiceName, ServiceTags }) => ({ service: ServiceName, tags: ServiceTags }),
  );
}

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
export function membersIn({ members }: ConsulCluster, query: URLSearchParams): readonly Member[] {
  return query.has('node-meta') ? members.filter(({ tags }) => hasMeta(tags, query)) : members;
}

/** Whether a member's tags contain every key-value pair from the URL parameter `node-meta`. */
export function hasMeta(tags: ReadonlyMap<string, string>, query: URLSearchParams): boolean {
  return [...new Set(query.getAll('node-meta'))].every((pair) => {
    const [key = '', ...value] = pair.split(':');
    return metaOf(tags)[key] === value.join(':');
  });
}
