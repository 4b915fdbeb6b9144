/** A log server: the store and its HTTP interface, in the registry, replicating from all others there. */

import { once } from 'node:events';
import type { AddressInfo } from 'node:net';

import { createNode, formatAddress } from 'folkmoot';

import { Copies } from './copies.ts';
import { HttpApi } from './http-api.ts';
import { isOrigin } from './record.ts';
import { openRegistry } from './registry.ts';
import { Replicator } from './replicator.ts';
import { Store } from './store.ts';

export interface LogServerOptions {
  /** Unique among the servers: letters a-z, digits, hyphens. */
  readonly name: string;
  /** Where its files are. */
  readonly directory: string;
  /** Where it gossips, as `ip:port`; HTTP is at the same IP. Port 0: a free one. */
  readonly bind: string;
  readonly httpPort: number;
  /** Other servers: one that answers is enough. None: it begins a cluster. */
  readonly seeds: readonly string[];
  /** On how many servers a record must be until it is acknowledged. */
  readonly acks: number;
}

export interface LogServer {
  /** Where it gossips: what others join by. */
  readonly address: string;
  readonly url: string;
  stop(): Promise<void>;
}

const ackTimeoutMs = 2_000;

/** How long a leaving server waits for others to have what it has. */
const handOverMs = 5_000;

/** Resolves when others can find the server. */
export async function startServer(options: LogServerOptions): Promise<LogServer> {
  const { name, directory, bind, httpPort, seeds, acks } = options;
  const node = await createNode({ name, bind, seeds, profile: 'local' });
  const registry = await openRegistry(node);
  const [store, copies] = [new Store(directory, name), new Copies()];
  const replicator = new Replicator(store, copies);
  const { server } = new HttpApi({ store, copies, acks, ackTimeoutMs });

  // This includes servers that are critical or drain: they may have what nobody else has.
  registry.follow('log', ({ node: peer, address, port, meta: { origin } }, signal) => {
    if (!isOrigin(origin)) return undefined;
    console.log(`replicates from ${peer}`);
    return replicator.replicate({ origin, url: urlOf(address, port) }, signal);
  });

  const isHandedOver = (): boolean =>
    [...store.offsets].every(
      ([origin, length]) =>
        copies.count({ origin, offset: length - 1 }) >= Math.min(acks, copies.peers),
    );
  await once(server.listen(httpPort, node.bound.ip), 'listening');
  await registry.serve('log', server, {
    meta: { origin: store.origin },
    check: { intervalMs: 1_000 },
    handOver: async () => {
      if (await copies.changed.until(isHandedOver, handOverMs)) return;
      console.log('leaves, although some records are on too few others');
    },
  });
  await registry.ready();

  const { address, port } = server.address() as AddressInfo;
  return {
    address: formatAddress(node.address),
    url: urlOf(address, port),
    // A registry on gossip stops its node itself; one on Consul or etcd does not know it.
    stop: () => registry.stop().then(() => node.stop()),
  };
}

function urlOf(ip: string, port: number): string {
  return `http://${formatAddress({ ip, port })}`;
}
