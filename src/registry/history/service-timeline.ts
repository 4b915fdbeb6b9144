/** Folds the events of instances into steps, so that a deploy or a failed member is one line. */

import { placeOf } from '../../model/services/place.ts';
import { nameKey } from '../../model/services/service.ts';
import type { ServiceStep } from '../../model/services/service-step.ts';
import { BoundedMap } from '../../utils/bounded-map.ts';
import { EventGroup, topicOf } from './event-group.ts';
import type { InstanceEvent } from './instance-events.ts';

export interface TimelineOptions {
  /** How many of the latest steps to keep. */
  readonly max: number;
  /** Keeps only the events of this service. */
  readonly service?: string | undefined;
  /** Keeps only the events on this node. */
  readonly node?: string | undefined;
}

type EventsFrom = (index: number) => Iterable<readonly [index: number, event: InstanceEvent]>;

/** Maximum number of instances, services and nodes whose latest step a reader of the history remembers. */
const followedMax = 50_000;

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
    return this.#groups.map((group) => group.step());
  }

  #isWanted(event: InstanceEvent): boolean {
    const { service, node = event.node } = this.#options;
    return (
      node === event.node && (service === undefined || nameKey(service) === nameKey(event.service))
    );
  }

  /** An event joins a recent group of its topic that has its service or its node. */
  #fold(index: number, event: InstanceEvent): void {
    const instanceKey = placeOf(event);
    const previous = this.#latest.get(instanceKey);
    // Most instances come with a check that has not passed yet. Its first pass is a part of the deploy.
    const isStart =
      event.kind === 'recovered' && previous?.topic === 'deploy' && previous.isOpenAt(event.at);
    const kind = isStart ? 'started' : event.kind;
    const topic = topicOf(kind);
    // A fault after this recovery would look as if both instances had been out together.
    if ((kind === 'recovered' || kind === 'returned') && previous?.topic !== 'deploy')
      previous?.close();
    const keys = [`${topic} of ${event.service}`, `${topic} on ${event.node}`];
    const open = keys
      .map((key) => this.#latest.get(key))
      // A group before the instance's previous one would show its events in the wrong order.
      .find((group) => group?.isOpenAt(event.at) && group.index >= (previous?.index ?? 0));
    const group = open ?? new EventGroup(index, topic, event.at);
    if (open === undefined) this.#groups.push(group);
    group.add(kind, event, group !== previous);
    for (const key of [instanceKey, ...keys]) this.#latest.set(key, group);
  }
}
