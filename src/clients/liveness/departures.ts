/** Tells a client which of its connections lead to an instance that was removed or is no longer healthy. */

import type { Subscription } from 'rxjs';

import type { ServiceInstance } from '../../registry/api.ts';
import { addressOf } from '../routing/address-of.ts';
import type { ServiceReader } from '../client-options.ts';

interface Followed<Connection> {
  readonly connections: Set<Connection>;
  readonly subscription: Subscription;
}

/**
 * Reports connections whose service instance has disappeared. A service is watched only while there is a connection (or
 * a connection pool) to one of its instances.
 */
export class Departures<Connection extends { readonly instance: ServiceInstance }> {
  readonly #registry: Pick<ServiceReader, 'watch'>;
  readonly #onDeparture: (connection: Connection) => void;
  readonly #services = new Map<string, Followed<Connection>>();

  constructor(
    registry: Pick<ServiceReader, 'watch'>,
    onDeparture: (connection: Connection) => void,
  ) {
    this.#registry = registry;
    this.#onDeparture = onDeparture;
  }

  /**
   * Starts to track a connection. The instance might already be unhealthy, because the option `minHealthy` can allow
   * such a connection. In that case, `onDeparture` is called at the service's next change, not immediately.
   */
  add(connection: Connection): void {
    const { service } = connection.instance;
    const followed = this.#services.get(service) ?? this.#follow(service);
    followed.connections.add(connection);
  }

  delete(connection: Connection): void {
    const { service } = connection.instance;
    const followed = this.#services.get(service);
    followed?.connections.delete(connection);
    if (followed?.connections.size !== 0) return;
    followed.subscription.unsubscribe();
    this.#services.delete(service);
  }

  close(): void {
    for (const { subscription } of this.#services.values()) subscription.unsubscribe();
    this.#services.clear();
  }

  #follow(service: string): Followed<Connection> {
    const connections = new Set<Connection>();
    /** The number of instances at each address. */
    const counts = new Map<string, number>();
    const count = (instances: readonly ServiceInstance[], by: 1 | -1): void => {
      for (const address of instances.map(addressOf)) {
        const sum = (counts.get(address) ?? 0) + by;
        if (sum === 0) counts.delete(address);
        else counts.set(address, sum);
      }
    };
    const subscription = this.#registry.watch(service).subscribe((changes) => {
      count([...changes.added, ...changes.changed], 1);
      count([...changes.removed, ...changes.previous], -1);
      // Workers can share a port, so any connection to the address may lead to the one that is stopping.
      const left = new Set(changes.removed.map(addressOf));
      for (const connection of connections) {
        const address = addressOf(connection.instance);
        if (left.has(address) || !counts.has(address)) this.#onDeparture(connection);
      }
    });
    const followed = { connections, subscription };
    this.#services.set(service, followed);
    return followed;
  }
}
