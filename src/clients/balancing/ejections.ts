/** Notes the instances to which a connection has failed. For some time, clients try these instances last. */

import type { ServiceInstance } from '../../registry/api.ts';
import type { InstanceRecords } from './instance-records.ts';

/** An ejection that has a high price lasts only this share of `ejectMs`. */
const briefShare = 0.1;

export class Ejections {
  readonly #records: InstanceRecords;
  readonly #ejectMs: number;
  readonly #now: () => number;

  constructor(records: InstanceRecords, ejectMs: number, now: () => number) {
    this.#records = records;
    this.#ejectMs = ejectMs;
    this.#now = now;
  }

  /** If most instances refuse, the cause is probably shared and short, and the few others must not get all requests. */
  add(instance: ServiceInstance): void {
    const [record, now] = [this.#records.of(instance), this.#now()];
    record.refusedUntil = now + this.#ejectMs;
    record.brieflyRefusedUntil = now + briefShare * this.#ejectMs;
    const all = [...record.service.records.values()];
    const usable = all.filter((one) => one.usableSince !== undefined);
    const refusing = usable.filter(({ refusedUntil }) => now < refusedUntil);
    if (2 * refusing.length <= usable.length) return;
    for (const one of refusing) one.refusedUntil = one.brieflyRefusedUntil;
  }

  /** Called when the instance answers. If it has refused together with most others, their cause has ended too. */
  delete(instance: ServiceInstance): void {
    const record = this.#records.of(instance);
    if (record.refusedUntil === -Infinity) return;
    for (const one of record.service.records.values()) {
      if (one !== record && one.refusedUntil !== one.brieflyRefusedUntil) continue;
      one.refusedUntil = -Infinity;
      one.brieflyRefusedUntil = -Infinity;
    }
  }

  has(instance: ServiceInstance): boolean {
    return this.#now() < this.#records.of(instance).refusedUntil;
  }
}
