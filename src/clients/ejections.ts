/** Notes the instances to which a connection has failed. For some time, clients try these instances last. */

import type { ServiceInstance } from '../registry/api.ts';
import type { InstanceRecords } from './instance-records.ts';

export class Ejections {
  readonly #records: InstanceRecords;
  readonly #ejectMs: number;
  readonly #now: () => number;

  constructor(records: InstanceRecords, ejectMs: number, now: () => number) {
    this.#records = records;
    this.#ejectMs = ejectMs;
    this.#now = now;
  }

  add(instance: ServiceInstance): void {
    this.#records.of(instance).refusedUntil = this.#now() + this.#ejectMs;
  }

  /** Forgets that a connection to this instance has failed. Called when the instance answers. */
  delete(instance: ServiceInstance): void {
    this.#records.of(instance).refusedUntil = -Infinity;
  }

  has(instance: ServiceInstance): boolean {
    return this.#now() < this.#records.of(instance).refusedUntil;
  }
}
