/** The subpaths in the `exports` of package.json, with what each one exports. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../tables/root.ts';
import type { Declaration, Declarations, SourceModule } from './declarations.ts';

interface Description {
  readonly summary: string;
  /** The few exports that most programs use. The page begins with them, in this order. */
  readonly mainNames: readonly string[];
}

export interface Subpath extends Description {
  /** As users import it, such as `folkmoot/registry`. */
  readonly name: string;
  /** The name of its page. */
  readonly file: string;
  readonly module: SourceModule;
  readonly exports: ReadonlyMap<string, Declaration>;
}

/** In the order in which the reference lists them. */
const descriptions: Readonly<Record<string, Description>> = {
  '.': {
    summary: 'The node: members, tags, events, queries and keys.',
    mainNames: [
      'createNode',
      'FolkmootNode',
      'NodeOptions',
      'Member',
      'MemberEvent',
      'stopOnSignals',
      'FolkmootError',
    ],
  },
  './registry': {
    summary: 'Registering, checking and finding services.',
    mainNames: [
      'createRegistry',
      'Registry',
      'ServiceInput',
      'ServeOptions',
      'ServiceInstance',
      'CheckInput',
      'Partitions',
    ],
  },
  './undici': {
    summary: 'Calling services by name with `fetch` or undici.',
    mainNames: ['registryDispatcher', 'ClientOptions', 'withDeadline'],
  },
  './http': {
    summary: 'Calling services by name with `node:http` or `node:https`.',
    mainNames: ['RegistryAgent', 'RegistryHttpsAgent', 'ClientOptions'],
  },
  './grpc': {
    summary: 'Calling services by name with `@grpc/grpc-js`.',
    mainNames: ['registerResolver', 'ResolverOptions'],
  },
  './net': {
    summary: 'Connecting a socket to a service by name, for any other client.',
    mainNames: ['createSocket', 'ConnectOptions'],
  },
  './fastify': {
    summary: 'A plugin that registers a Fastify server as a service.',
    mainNames: ['folkmoot', 'FolkmootFastifyOptions'],
  },
  './consul': {
    summary: 'The registry on Consul instead of gossip.',
    mainNames: ['connectConsul', 'ConsulOptions'],
  },
  './etcd': {
    summary: 'The registry on etcd instead of gossip.',
    mainNames: ['connectEtcd', 'EtcdOptions'],
  },
  './zookeeper': {
    summary: 'The registry on ZooKeeper instead of gossip.',
    mainNames: ['connectZooKeeper', 'ZooKeeperOptions'],
  },
  './dns': {
    summary: 'A DNS server for members and services.',
    mainNames: ['serveDns', 'DnsOptions'],
  },
  './consul-http': {
    summary: "A server for Consul's HTTP API and for the web page.",
    mainNames: ['serveConsulHttp', 'ConsulHttpServerOptions'],
  },
  './rpc': {
    summary: "A client and a server for Serf's RPC protocol.",
    mainNames: ['connectRpc', 'RpcClient', 'serveRpc'],
  },
  './observer': {
    summary: 'Reading members and services without joining the cluster.',
    mainNames: ['createObserver', 'ClusterObserver'],
  },
  './metrics': {
    summary: 'Metrics for Prometheus.',
    mainNames: ['metricsText', 'registerMetrics'],
  },
  './opentelemetry': {
    summary: 'Metrics and spans for OpenTelemetry.',
    mainNames: ['exportMetrics', 'exportSpans'],
  },
  './machines': {
    summary: "The protocol's state machines, for XState 5.",
    mainNames: ['followMembers', 'followMember', 'MembersEvent', 'lifecycleMachine'],
  },
  './testing': {
    summary: 'The simulator, which runs whole clusters in virtual time.',
    mainNames: [
      'startCluster',
      'TestCluster',
      'TestClusterOptions',
      'Faults',
      'Schedule',
      'printTimeline',
    ],
  },
  './testing/fast-check': {
    summary: 'fast-check generators for clusters and faults.',
    mainNames: ['schedules', 'ScheduleConstraints'],
  },
};

export function readSubpaths(declarations: Declarations): readonly Subpath[] {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    exports: Record<string, { types?: string }>;
  };
  const order = Object.keys(descriptions);
  return Object.entries(exports)
    .sort(([a], [b]) => order.indexOf(a) - order.indexOf(b))
    .flatMap(([path, { types }]) => {
      if (types === undefined) return [];
      const description = descriptions[path];
      if (description === undefined)
        throw new Error(`Describe ${path} in scripts/api/subpaths.ts.`);
      const source = types.replace('./dist/', 'src/').replace(/\.d\.ts$/, '.ts');
      const module = declarations.moduleAt(join(root, source));
      return {
        name: `folkmoot${path.slice(1)}`,
        file: `${path.slice(2).replaceAll('/', '-') || 'folkmoot'}.md`,
        ...description,
        module,
        exports: declarations.exportsOf(module),
      };
    });
}
