/** The subpaths in the `exports` of package.json, with what each one exports. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../tables/root.ts';
import type { Declaration, Declarations, SourceModule } from './declarations.ts';

export interface Subpath {
  /** As users import it, such as `folkmoot/registry`. */
  readonly name: string;
  /** The name of its page. */
  readonly file: string;
  readonly summary: string;
  readonly module: SourceModule;
  readonly exports: ReadonlyMap<string, Declaration>;
}

/** In the order in which the reference lists them. */
const summaries: Readonly<Record<string, string>> = {
  '.': 'The node: members, tags, events, queries and keys.',
  './registry': 'Registering, checking and finding services.',
  './undici': 'Calling services by name with `fetch` or undici.',
  './http': 'Calling services by name with `node:http` or `node:https`.',
  './grpc': 'Calling services by name with `@grpc/grpc-js`.',
  './net': 'Connecting a socket to a service by name, for any other client.',
  './fastify': 'A plugin that registers a Fastify server as a service.',
  './consul': 'The registry on Consul instead of gossip.',
  './etcd': 'The registry on etcd instead of gossip.',
  './zookeeper': 'The registry on ZooKeeper instead of gossip.',
  './dns': 'A DNS server for members and services.',
  './consul-http': "A server for Consul's HTTP API and for the web page.",
  './rpc': "A client and a server for Serf's RPC protocol.",
  './observer': 'Reading members and services without joining the cluster.',
  './metrics': 'Metrics for Prometheus.',
  './opentelemetry': 'Metrics and spans for OpenTelemetry.',
  './machines': "The protocol's state machines, for XState 5.",
  './testing': 'The simulator, which runs whole clusters in virtual time.',
  './testing/fast-check': 'fast-check generators for clusters and faults.',
};

export function readSubpaths(declarations: Declarations): readonly Subpath[] {
  const { exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    exports: Record<string, { types?: string }>;
  };
  const order = Object.keys(summaries);
  return Object.entries(exports)
    .sort(([a], [b]) => order.indexOf(a) - order.indexOf(b))
    .flatMap(([path, { types }]) => {
      if (types === undefined) return [];
      const summary = summaries[path];
      if (summary === undefined) throw new Error(`Describe ${path} in scripts/api/subpaths.ts.`);
      const source = types.replace('./dist/', 'src/').replace(/\.d\.ts$/, '.ts');
      const module = declarations.moduleAt(join(root, source));
      return {
        name: `folkmoot${path.slice(1)}`,
        file: `${path.slice(2).replaceAll('/', '-') || 'folkmoot'}.md`,
        summary,
        module,
        exports: declarations.exportsOf(module),
      };
    });
}
