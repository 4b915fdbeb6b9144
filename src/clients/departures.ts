/** Detects when addresses of a service disappear, for services to which there are connections. */

import type { Subscription } from 'rxjs';

import type { ServiceInstance } from '../registry/api.ts';
import type { ServiceReader } from './client-options.ts';
import { addressOf } from './ejections.ts';

type Addresses = Pick<ReadonlySet<string>, 'has'>;

export class Departures {
  readonly #registry: Pick<ServiceReader, 'watch'>;
  readonly #onChange: (service: string, addresses: Addresses) => void;
  readonly #followed = new Map<string, Subscription>();

  /** `onChange` gets all addresses of a service that can be used, at once and after each change. */
  constructor(
    registry: Pick<ServiceReader, 'watch'>,
    onChange: (service: string, addresses: Addresses) => void,
  ) {
    this.#registry = registry;
    this.#onChange = onChange;
  }

  /** How many services are followed. */
  get size(): number {
    return this.#followed.size;
  }

  follow(service: string): void {
    if (this.#followed.has(service)) return;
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
      this.#onChange(service, counts);
    });
    this.#followed.set(service, subscription);
  }

  forget(service: string): void {
    this.#followed.get(service)?.unsubscribe();
    this.#followed.delete(service);
  }

  close(): void {
    for (const subscription of this.#followed.values()) subscription.unsubscribe();
    this.#followed.clear();
  }
}
