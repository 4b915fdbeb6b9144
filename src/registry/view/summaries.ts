/** Maintains the summary of each service, for the registry's `services` and `services$`. */

import type { Observable } from 'rxjs';

import { serializableMap } from '../../streams/json.ts';
import { stateObservable } from '../../streams/state-observable.ts';
import type { ServiceSummary } from '../api.ts';
import type { ServiceChanges, ServiceIndex } from './service-index.ts';

type Summaries = ReadonlyMap<string, ServiceSummary>;

export class ServiceSummaries {
  readonly #index: ServiceIndex;
  readonly #byName = new Map<string, ServiceSummary>();
  #listed: Summaries | undefined;
  /** Emits the current summaries on subscription, and again whenever a summary changes. */
  readonly services$: Observable<Summaries>;

  /**
   * Subscribes to `changed$` to keep `services` up to date. This object must be the first subscriber of `changed$`. An
   * earlier subscriber would read an outdated `services`.
   */
  constructor(index: ServiceIndex, changed$: Observable<ServiceChanges>) {
    this.#index = index;
    this.#update(index.services);
    changed$.subscribe((services) => {
      if (this.#update(services.keys())) this.#listed = undefined;
    });
    this.services$ = stateObservable(() => this.services, changed$);
  }

  /** All services, sorted by name. The map is reused until a service changes. */
  get services(): Summaries {
    if (this.#listed !== undefined) return this.#listed;
    const sorted = [...this.#byName.values()].sort((a, b) => (a.service < b.service ? -1 : 1));
    return (this.#listed = serializableMap(new Map(sorted.map((one) => [one.service, one]))));
  }

  #update(services: Iterable<string>): boolean {
    let hasChanged = false;
    for (const service of services) {
      const before = this.#byName.get(service);
      const after = this.#index.summaryOf(service);
      if (isSame(before, after)) continue;
      hasChanged = true;
      if (after === undefined) this.#byName.delete(service);
      else this.#byName.set(service, after);
    }
    return hasChanged;
  }
}

function isSame(a: ServiceSummary | undefined, b: ServiceSummary | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return (
    a.service === b.service &&
    a.instances === b.instances &&
    a.healthy === b.healthy &&
    (a.tags === b.tags ||
      (a.tags.length === b.tags.length && a.tags.every((tag, index) => tag === b.tags[index])))
  );
}
