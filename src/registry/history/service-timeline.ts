/** Folds the events of instances into steps, so that a deploy or a failed member is one line. */

import { nameKey } from '../../model/services/service.ts';
import type { ServiceStep } from '../../model/services/service-step.ts';
import { EventGroup, topicOf } from './event-group.ts';
import type { EventKind, InstanceEvent } from './instance-events.ts';
import type { InstanceStory } from './instance-story.ts';
import { RecentPairs } from './recent-pairs.ts';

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

/** The latest group of an instance. Its later events join this group or a later one, never an earlier one. */
interface Followed {
  readonly group: EventGroup;
  /** The instance's part of `group`. */
  readonly story: InstanceStory;
  /** The latest group in which the instance had a fault. */
  readonly fault: EventGroup | undefined;
}

/** Maximum number of instances, of services and of nodes whose latest step a reader of the history remembers. */
const followedMax = 50_000;

const faults: ReadonlySet<EventKind> = new Set(['failed', 'critical', 'warning', 'maintenance']);
const returns: ReadonlySet<EventKind> = new Set(['recovered', 'returned', 'came', 'restarted']);

export class ServiceTimeline {
  readonly #eventsFrom: EventsFrom;
  readonly #options: TimelineOptions;
  #groups: EventGroup[] = [];
  /** By id and node. */
  readonly #instances = new RecentPairs<Followed>(followedMax);
  /** The latest group by topic and service. */
  readonly #ofService = new RecentPairs<EventGroup>(followedMax);
  /** The latest group by topic and node. */
  readonly #onNode = new RecentPairs<EventGroup>(followedMax);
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
    const { kind, id, node } = event;
    const before = this.#instances.get(id, node);
    // Most instances come with a check that has not passed yet. Its first pass belongs to the line in which it came.
    if (
      kind === 'recovered' &&
      before?.group.topic === 'deploy' &&
      before.group.isOpenAt(event.at)
    ) {
      before.group.add(before.story, 'started', event);
      return;
    }
    // A later fault of another instance would look as if both had been out together.
    if (returns.has(kind)) before?.fault?.close();
    const group = this.#groupFor(index, event, before?.group);
    const story = group === before?.group ? before.story : group.admit(event);
    group.add(story, kind, event);
    this.#instances.set(id, node, {
      group,
      story,
      fault: faults.has(kind) ? group : before?.fault,
    });
  }

  /** An event joins a recent group of its topic that has its service or its node. */
  #groupFor(index: number, event: InstanceEvent, previous: EventGroup | undefined): EventGroup {
    const { service, node, at } = event;
    const topic = event.request ?? topicOf(event.kind);
    const group =
      joinable(this.#ofService.get(topic, service), at, previous) ??
      joinable(this.#onNode.get(topic, node), at, previous) ??
      this.#begin(index, topic, event);
    this.#ofService.set(topic, service, group);
    this.#onNode.set(topic, node, group);
    return group;
  }

  #begin(index: number, topic: string, event: InstanceEvent): EventGroup {
    const group = new EventGroup(index, topic, event);
    this.#groups.push(group);
    return group;
  }
}

/** Returns `group` if it is open. A group before the instance's previous one would show its events in the wrong order. */
function joinable(
  group: EventGroup | undefined,
  at: number,
  previous: EventGroup | undefined,
): EventGroup | undefined {
  return group?.isOpenAt(at) && group.index >= (previous?.index ?? 0) ? group : undefined;
}
