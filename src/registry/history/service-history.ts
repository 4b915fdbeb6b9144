/** Keeps the latest events of instances, as this node has seen them. They do not take room in the members' journal. */

import type { Observable } from 'rxjs';

import { nameKey, nodeRecordService } from '../../model/services/service.ts';
import type { ServiceInstance } from '../api.ts';
import type { ServiceChanges } from '../view/service-index.ts';
import { eventOf, requestEventOf } from './instance-events.ts';
import type { InstanceEvent } from './instance-events.ts';
import { ServiceTimeline } from './service-timeline.ts';
import type { TimelineOptions } from './service-timeline.ts';

/** The size of the history of a registry that has no node, and so no `journalEntriesMax`. */
const eventsMaxDefault = 10_000;

export interface HistorySources {
  readonly changed$: Observable<ServiceChanges>;
  /** Maximum number of events. The oldest one makes room for a new one. */
  readonly eventsMax?: number | undefined;
  /** The system's time, in Unix milliseconds. */
  readonly now: () => number;
  /** Whether an instance that this node sees for the first time is new, and was not just loaded at the start. */
  readonly isNew: (instance: ServiceInstance) => boolean;
}

export class ServiceHistory {
  readonly #sources: HistorySources;
  readonly #ring: InstanceEvent[] = [];
  readonly #eventsMax: number;
  #count = 0;

  constructor(sources: HistorySources) {
    this.#sources = sources;
    this.#eventsMax = sources.eventsMax ?? eventsMaxDefault;
    sources.changed$.subscribe((services) => this.#record(services));
  }

  /** The time of the oldest event, if older ones were dropped. */
  get beginsAt(): number | undefined {
    return this.#count > this.#eventsMax ? this.#eventAt(this.#count).at : undefined;
  }

  /** Records that an instance has carried out an admin request. `request` says who has asked for what. */
  requested(instance: ServiceInstance, request: string): void {
    this.#add(requestEventOf(instance, request, this.#sources.now()));
  }

  /** Returns a reader that words the events. Only readers pay for that. */
  timeline(options: TimelineOptions): ServiceTimeline {
    return new ServiceTimeline((index) => this.#from(index), options);
  }

  /** The latest event in which an instance of the service went, among the nodes that have had no event of it since. */
  lastGone(service: string): Pick<InstanceEvent, 'node' | 'at'> | undefined {
    const seenLater = new Set<string>();
    for (let index = this.#count - 1; index >= this.#count - this.#ring.length; index -= 1) {
      const { service: name, kind, node, at } = this.#eventAt(index);
      if (nameKey(name) !== nameKey(service)) continue;
      if (kind === 'went' && !seenLater.has(node)) return { node, at };
      seenLater.add(node);
    }
    return undefined;
  }

  #record(services: ServiceChanges): void {
    const { now, isNew } = this.#sources;
    const at = now();
    for (const [service, changes] of services) {
      if (service === nodeRecordService) continue;
      for (const change of changes) {
        if (change.before === undefined && change.now !== undefined && !isNew(change.now)) continue;
        const event = eventOf(change, at);
        if (event !== undefined) this.#add(event);
      }
    }
  }

  #add(event: InstanceEvent): void {
    this.#ring[this.#count % this.#eventsMax] = event;
    this.#count += 1;
  }

  *#from(first: number): Iterable<readonly [index: number, event: InstanceEvent]> {
    const oldest = Math.max(first, this.#count - this.#eventsMax);
    for (let index = oldest; index < this.#count; index += 1) yield [index, this.#eventAt(index)];
  }

  #eventAt(index: number): InstanceEvent {
    return this.#ring[index % this.#eventsMax] as InstanceEvent; // The callers stay within the ring.
  }
}
