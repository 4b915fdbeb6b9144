/** The registry's copy of the services of all members, with decoded records. */

import { CatalogueReplica } from '../../catalogue/replica.ts';
import type { ServiceRecord } from '../../model/services/service.ts';
import { decodeServiceRecord } from '../../wire/service-record.ts';

/** A service record, with the version number and the Lamport time of its last change. */
export interface KnownService {
  readonly id: string;
  readonly version: number;
  readonly time: number;
  readonly record: ServiceRecord;
}

export class CatalogueStore extends CatalogueReplica<KnownService> {
  constructor(onUnreadable?: (owner: string, id: string) => void) {
    super(({ id, version, time }, body) => {
      const record = decodeServiceRecord(id, body);
      return record === undefined ? undefined : { id, version, time, record };
    }, onUnreadable);
  }
}
