/** Folds the events of instances into steps, so that a deploy or a failed member is one line. */

import { placeOf } from '../../model/services/place.ts';
import { nameKey } from '../../model/services/service.ts';
import type { ServiceStep } from '../../model/services/service-step.ts';
import { BoundedMap } from '../../utils/bounded-map.ts';
import { EventGroup, topicOf } from './event-group.ts';
import type { EventKind, InstanceEvent } from './instance-events.ts';

export interface TimelineOptions {
  /** How many of the latest steps to keep. */
  readonly max: number;
  /** Keeps only the events of this service. */
  readonly service?: string | undefined;
  /** Keeps only the events on this node. */
  readonly node?: string | undefined;
  /** Gives each step its `names`, for a search. */
  readonly withNames?: boolean;
}

type EventsFrom = (index: number) => Iterable<readonly [index: number, event: InstanceEvent]>;

/** Maximum number of instances, services and nodes whose latest step a reader of the history remembers. */
const followedMax = 50_000;

const faults: ReadonlySet<EventKind> = new Set(['failed', 'critical', 'warning', 'maintenance']);
const returns: ReadonlySet<EventKind> = new Set(['recovered', 'returned', 'came', 'restarted']);

export class ServiceTimeline {
  readonly #eventsFrom: EventsFrom;
  readonly #options: TimelineOptions;
  #groups: EventGroup[] = [];
  /** The latest group of each instance, and for each topic that of each service and of each node. */
  readonly #latest = new BoundedMap<string, EventGroup>(followedMax);
  #next = 0;

  constructor(eventsFrom: EventsFrom, options: TimelineOptions) {
    this.#eventsFrom = eventsFrom;
    this.#options = options;
  }

  /** The latest steps, oldest first. Each call folds only the events since the previous call. */
  read(): readonly ServiceStep[] {
    for (const [index, event] of this.#eventsFrom(this.#next)) {
      if (this.#isWanted(event)) this.#fold(index, event);
      this.#next = index + 1;
    }
    this.#groups = this.#groups.slice(-this.#options.max);
    if (this.#options.withNames !== true) return this.#groups.map((group) => group.step());
    return this.#groups.map((group) => ({ ...group.step(), names: group.names }));
  }

  #isWanted(event: InstanceEvent): boolean {
    const { service, node = event.node } = this.#options;
    return (
      node === event.node && (service === undefined || nameKey(service) === nameKey(event.service))
    );
  }

  #fold(index: number, event: InstanceEvent): void {
    const place = placeOf(event);
    const previous = this.#latest.get(place);
    // Most instances come with a check that has not passed yet. Its first pass belongs to the line in which it came.
    if (event.kind === 'recovered' && previous?.topic === 'deploy' && previous.isOpenAt(event.at)) {
      previous.add('started', event);
      return;
    }
    const faultKey = `fault at ${place}`;
    // A later fault of another instance would look as if both had been out together.
    if (returns.has(event.kind)) this.#latest.get(faultKey)?.close();
    const group = this.#groupFor(index, event, previous);
    group.add(event.kind, event);
    this.#latest.set(place, group);
    if (faults.has(event.kind)) this.#latest.set(faultKey, group);
  }

  /** An event joins a recent group of its topic that has its service or its node. */
  #groupFor(index: number, event: InstanceEvent, previous: EventGroup | undefined): EventGroup {
    const topic = event.request ?? topicOf(event.kind);
    const keys = [`${topic} of ${event.service}`, `${topic} on ${event.node}`];
    const open = keys
      .map((key) => this.#latest.get(key))
      // A group before the instance's previous one would show its events in the wrong order.
      .find((group) => group?.isOpenAt(event.at) && group.index >= (previous?.index ?? 0));
    const group = open ?? new EventGroup(index, topic, event);
    if (open === undefined) this.#groups.push(group);
    for (const key of keys) this.#latest.set(key, group);
    return group;
  }
}
