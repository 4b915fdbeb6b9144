/** What one client knows about each instance. All of it is in one record, which ends with the instance's process. */

import { BoundedMap } from '../../utils/bounded-map.ts';
import { nameKey } from '../../model/services/service.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { addressOf } from '../routing/address-of.ts';
import { Load } from './load.ts';
import type { OutlierStats } from '../outliers/outlier-stats.ts';

/** Maximum number of services whose records a client keeps. The service that was first called longest ago is dropped. */
const recordedServicesMax = 1_024;

interface ServiceRecords {
  readonly records: Map<string, InstanceRecord>;
  /** The number of measured requests that the client has sent to this service. */
  calls: number;
}

export class InstanceRecord {
  /** The instance as the client last saw it in the registry. */
  instance: ServiceInstance;
  readonly service: ServiceRecords;
  /** Until this time, the client tries the instance last, because a connection to it has failed. */
  refusedUntil = -Infinity;
  /** The same for requests with a key, which should return to their owner soon. */
  brieflyRefusedUntil = -Infinity;
  /** The weight by which the instance takes turns. */
  weight = 1;
  /** When the instance became usable, for slow start. `undefined` while it is not usable. */
  usableSince: number | undefined;
  readonly load = new Load();
  /** How many requests the instance has got since the client last avoided it. */
  callsSinceAvoided = 0;
  /** Set at the first request, if outlier detection is on. */
  outlier: OutlierStats | undefined;
  isDropped = false;

  constructor(instance: ServiceInstance, service: ServiceRecords) {
    this.instance = instance;
    this.service = service;
  }
}

export class InstanceRecords {
  readonly #services = new BoundedMap<string, ServiceRecords>(recordedServicesMax);
  /** Saves building a key for each request. */
  readonly #known = new WeakMap<ServiceInstance, InstanceRecord>();

  of(instance: ServiceInstance): InstanceRecord {
    const known = this.#known.get(instance);
    if (known !== undefined && !known.isDropped) return known;
    const service = this.#serviceOf(instance);
    const key = processOf(instance);
    const record = service.records.get(key) ?? new InstanceRecord(instance, service);
    service.records.set(key, record);
    this.#known.set(instance, record);
    return record;
  }

  /** Drops the records of a service, except those of `listed`, which holds all its instances, healthy or not. */
  keepOnly({ records }: ServiceRecords, listed: readonly ServiceInstance[]): void {
    const current = new Set(listed.map((instance) => this.of(instance)));
    for (const [key, record] of records) {
      if (current.has(record)) continue;
      record.isDropped = true;
      records.delete(key);
    }
  }

  #serviceOf({ service }: ServiceInstance): ServiceRecords {
    const key = nameKey(service);
    if (!this.#services.has(key)) this.#services.set(key, { records: new Map(), calls: 0 });
    return this.#services.get(key) as ServiceRecords;
  }
}

/** The key has the epoch, because what one process did says nothing about the process that replaces it. */
export function processOf(instance: ServiceInstance): string {
  return JSON.stringify([instance.node, instance.id, instance.epoch, addressOf(instance)]);
}
