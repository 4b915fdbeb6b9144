/** Remembers the addresses where a connection recently failed. For some time, clients try these addresses last. */

import type { ServiceInstance } from '../registry/api.ts';
import { addressOf } from './address-of.ts';
import { BoundedMap } from './bounded-map.ts';

/** Maximum number of remembered addresses. When the map is full, the oldest address is forgotten. */
const ejectionsMax = 4_096;

export class Ejections {
  /** For each address, the time at which its ejection ends. Until then, clients prefer other addresses. */
  readonly #until = new BoundedMap<string, number>(ejectionsMax);
  readonly #ejectMs: number;
  readonly #now: () => number;

  constructor(ejectMs: number, now: () => number) {
    this.#ejectMs = ejectMs;
    this.#now = now;
  }

  get size(): number {
    return this.#until.size;
  }

  add(instance: ServiceInstance): void {
    if (this.#ejectMs > 0) this.#until.set(keyOf(instance), this.#now() + this.#ejectMs);
  }

  /** Forgets that a connection to this instance has failed. Called when the instance answers. */
  delete(instance: ServiceInstance): void {
    if (this.#until.size > 0) this.#until.delete(keyOf(instance));
  }

  has(instance: ServiceInstance): boolean {
    const until = this.#until.size > 0 ? this.#until.get(keyOf(instance)) : undefined;
    if (until === undefined) return false;
    if (this.#now() < until) return true;
    this.delete(instance);
    return false;
  }
}

/** The key includes the epoch, because a refusal by an earlier process says nothing about the one that replaces it. */
function keyOf(instance: ServiceInstance): string {
  return `${addressOf(instance)} ${instance.epoch}`;
}
