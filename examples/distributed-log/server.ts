/** A log server. It serves its store over HTTP, registers as a service, and replicates from all other instances. */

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
  /** The folder for the log files. */
  readonly directory: string;
  /** The gossip address, as `ip:port`. Port 0 picks a free port. HTTP uses the same IP address. */
  readonly bind: string;
  readonly httpPort: number;
  /** Addresses of other servers. One that answers is enough. If empty, this server starts a new cluster. */
  readonly seeds: readonly string[];
  /** How many servers must have a record before it is acknowledged. */
  readonly acks: number;
}

export interface LogServer {
  /** The gossip address, which other servers can use as a seed. */
  readonly address: string;
  readonly url: string;
  stop(): Promise<void>;
}

const ackTimeoutMs = 2_000;

/** How long a stopping server waits for its peers to copy its records. */
const handOverMs = 5_000;

/** Resolves when others can find the server. */
export async function startServer(options: LogServerOptions): Promise<LogServer> {
  const { name, directory, bind, httpPort, seeds, acks } = options;
  const encryptKey = process.env['FOLKMOOT_ENCRYPT_KEY'];
  const node = await createNode({ name, bind, seeds, encryptKey, profile: 'local' });
  // A node that has failed never comes back, so let the supervisor restart the process.
  void node.closed.then(({ kind }) => kind === 'failed' && process.exit(1));
  const registry = await openRegistry(node);
  const [store, copies] = [new Store(directory, name), new Copies()];
  const replicator = new Replicator(store, copies);
  const { server } = new HttpApi({ store, copies, acks, ackTimeoutMs });

  // Follow unhealthy and draining servers too, because they may have the only copy of a record.
  registry.follow('log', ({ node: peer, address, port, meta: { origin } }, signal) => {
    if (!isOrigin(origin)) return undefined;
    return replicator.replicate({ origin, url: urlOf(address, port) }, signal, () => {
      console.log(`replicates from ${peer}`);
      signal.addEventListener('abort', () => console.log(`stops replicating from ${peer}`));
    });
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
    // A registry on gossip also stops its node. A registry on Consul or etcd does not.
    stop: () => registry.stop().then(() => node.stop()),
  };
}

function urlOf(ip: string, port: number): string {
  return `http://${formatAddress({ ip, port })}`;
}
