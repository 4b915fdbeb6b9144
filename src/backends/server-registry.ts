/** Opens a service registry that stores its services on a server: Consul, etcd or ZooKeeper. */

import { setTimeout as pauseFor } from 'node:timers/promises';

import type { CoordinateView } from '../coordinates/proximity.ts';
import { abortable } from '../node/abort.ts';
import type { FolkmootRegistry } from '../registry/partitions/api.ts';
import { systemClock } from '../registry/clock.ts';
import { Registrations } from '../registry/own-services/registrations.ts';
import { serviceParser } from '../registry/options/service-parser.ts';
import type { RegistryParts } from '../registry/registry-parts.ts';
import { ServiceRegistry } from '../registry/service-registry.ts';
import { RoundRobin } from '../registry/lookup/round-robin.ts';
import { TypedInstances } from '../registry/lookup/typed-instances.ts';
import { refuseOldNode } from '../system/processes/old-node.ts';
import { inBackground } from '../system/requests/background.ts';
import type { Backend } from './backend.ts';
import { ServerConnection } from './session/server-connection.ts';
import type { ServerTools } from './session/server-connection.ts';
import type { RenewalPolicy } from './session/renewal-policy.ts';
import type { ResolvedServerOptions } from './settings/server-options.ts';
import { serverSource } from './entries/server-source.ts';

const systemTools: ServerTools = {
  clock: systemClock,
  random: Math.random,
  pause: (ms, signal) => pauseFor(ms, undefined, signal === undefined ? {} : { signal }),
};

/**
 * The network coordinates of the nodes. The map is empty, because only gossip measures coordinates and this registry
 * does not use gossip. The option `near` thus gives a random order.
 */
const nowhere: CoordinateView = new Map();

/** Adds what only a mirror and a dual registry need. */
export class ServerRegistry extends ServiceRegistry {
  readonly #connection: ServerConnection;

  constructor(connection: ServerConnection, parts: RegistryParts) {
    super(parts);
    this.#connection = connection;
  }

  get hasUnwrittenMode(): boolean {
    return this.#connection.hasUnwrittenMode;
  }

  setRenewalPolicy(renewalPolicy: RenewalPolicy): void {
    this.#connection.renewalPolicy = renewalPolicy;
  }

  /** Deletes the entry of another process. */
  removeEntry(node: string, id: string): Promise<void> {
    return this.#connection.removeEntry(node, id);
  }
}

/**
 * Connects, and resolves after the first complete read of the services.
 *
 * @throws FolkmootError `ERR_BACKEND`, `ERR_BACKEND_CONNECTION`.
 */
export async function openServerRegistry(
  backend: Backend,
  options: ResolvedServerOptions,
  tools: ServerTools = systemTools,
): Promise<FolkmootRegistry> {
  refuseOldNode();
  const { name, log, registry } = options;
  const { zone, limits } = registry;
  const { clock, random, pause } = tools;
  const connection = new ServerConnection(backend, options, tools, {
    expired: (expiry) => registrations.expire(expiry),
    runCheck: (run) => void registrations.runs.run(run).then((result) => connection.ran(result)), // Never rejects.
  });
  await inBackground(() => connection.open());
  const { view, ask, address: nodeAddress } = connection;
  const registrations = new Registrations({
    ask,
    log,
    servicesMax: limits.servicesPerNodeMax,
    recordBytesMax: limits.recordBytesMax,
    nodeAddress,
    mayBeOneMachine: backend.hasGuessedAddress,
    instance: (id) => view.index.instance(name, id),
    pause: (ms, signal) => abortable(pause(ms, signal), signal),
  });
  return new ServerRegistry(connection, {
    ...serviceParser({ zone, limits, nodeAddress }),
    options: registry,
    clock,
    view,
    source: serverSource({ product: backend.product, view, ask, self: name }),
    host: { log, nodeAddress },
    // Only Consul lists the instances of a failed node. Its agents gossip on port 8301 by default.
    gossipAddressOf:
      backend.product === 'Consul' ? ({ address }) => ({ ip: address, port: 8301 }) : undefined,
    typed: new TypedInstances(log),
    tools: { node: name, zone, random, roundRobin: new RoundRobin(), coordinates: () => nowhere },
    registrations,
    close: async () => {
      try {
        await registrations.close();
      } finally {
        await connection.close();
      }
    },
  });
}
