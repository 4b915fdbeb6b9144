/** The registry's copy of the services of all members, with decoded records. */

import { CatalogueReplica } from '../../catalogue/replica.ts';
import type { ServiceRecord } from '../../model/services/service.ts';
import { decodeServiceRecord } from '../../wire/service-record.ts';

/** A service record, with the version number and the Lamport time of its last change. */
export interface KnownService {
  readonly id: string;
  readonly version: number;
  readonly time: number;
  readonly record: KnownRecord;
}

/** A record whose metadata has the form that instances have, so that both share one object. */
interface KnownRecord extends Omit<ServiceRecord, 'meta'> {
  readonly meta: Readonly<Record<string, string>>;
}

export class CatalogueStore extends CatalogueReplica<KnownService> {
  constructor(onUnreadable?: (owner: string, id: string) => void) {
    super(({ id, version, time }, body) => {
      const record = decodeServiceRecord(id, body);
      return record === undefined ? undefined : { id, version, time, record: knownRecord(record) };
    }, onUnreadable);
  }
}

export function knownRecord(record: ServiceRecord): KnownRecord {
  return { ...record, meta: objectOf(record.meta) };
}

/** Converts a map to an object without a prototype, so that keys such as `__proto__` or `toString` are safe. */
export function objectOf<T>(map: ReadonlyMap<string, T>): Readonly<Record<string, T>> {
  // V8 would store the result of `Object.create(null)` as a hash table, which takes three times the memory.
  const object = Object.setPrototypeOf({}, null) as Record<string, T>;
  for (const [key, value] of map) object[key] = value;
  return Object.freeze(object);
}
