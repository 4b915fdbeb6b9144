/** RxJS operators that combine a burst of events and emit the result when the burst is over, as Serf does. */

import { Observable, asyncScheduler } from 'rxjs';
import type { MonoTypeOperatorFunction, SchedulerLike, Subscription } from 'rxjs';

import { refuseNonObject } from '../options/known-options.ts';
import { timerDelay } from '../utils/timer.ts';
import { MemberCoalescer } from './coalesce-members.ts';
import { EventCoalescer } from './coalesce-user-events.ts';
import type { Coalescable } from './coalesce-user-events.ts';
import type { MemberEvent } from './member-events.ts';

/** The options of `coalesceEvents` and `coalesceMembers`. The defaults are those of Serf's agent. */
export interface CoalesceOptions {
  /** Maximum time for which an event is buffered, in milliseconds. Default 3,000. */
  readonly periodMs?: number | undefined;
  /** How long the input must be quiet before the buffered events are emitted, in milliseconds. Default 1,000. */
  readonly quiescentMs?: number | undefined;
  /** The scheduler for the timers. Tests can pass their own scheduler. Default: `asyncScheduler` of RxJS. */
  readonly scheduler?: SchedulerLike | undefined;
}

/** Buffers a burst of events, and combines them into fewer events. */
export interface Coalescer<T> {
  /** The number of buffered events. */
  readonly size: number;
  /** Tries to buffer the event. If the result is `false`, the caller must emit the event immediately. */
  hold(event: T): boolean;
  /** Returns the combined events, and empties the buffer. */
  flush(): readonly T[];
}

/** Maximum number of events that one operator buffers. When the buffer is full, the operator emits immediately. */
export const bufferedEventsMax = 4_096;

/**
 * An RxJS operator for `member$` that combines a burst of events into its net effect on each member. It emits one event
 * per kind, and each event lists all affected members. `at` and `cause` come from the latest of the combined events.
 * For an update, `previous` has the tags from before the burst.
 *
 * A join followed by new tags is a join and then an update. Both have the new tags, also in `previous`. A return with
 * other tags is an update. A return at another address is a departure and then a join. A member that departs and
 * returns unchanged causes no event, unless the subscriber has not heard of it yet.
 */
export function coalesceMembers(
  options: CoalesceOptions = {},
): MonoTypeOperatorFunction<MemberEvent> {
  return coalesce(() => new MemberCoalescer(), options);
}

/**
 * An RxJS operator that combines a burst of raw or decoded user events. For each event name, it emits only the events
 * with the highest Lamport time. Events sent without `coalesce` are emitted at once, and may overtake buffered events.
 */
export function coalesceEvents<T extends Coalescable>(
  options: CoalesceOptions = {},
): MonoTypeOperatorFunction<T> {
  return coalesce(() => new EventCoalescer<T>(), options);
}

/** Builds the RxJS operator. Each subscriber gets its own buffer and its own timers. */
function coalesce<T>(
  create: () => Coalescer<T>,
  options: CoalesceOptions,
): MonoTypeOperatorFunction<T> {
  refuseNonObject('', options, ['periodMs', 'quiescentMs', 'scheduler']);
  const { periodMs = 3_000, quiescentMs = 1_000, scheduler = asyncScheduler } = options;
  return (source) =>
    new Observable<T>((subscriber) => {
      const coalescer = create();
      let period: Subscription | undefined;
      let quiet: Subscription | undefined;
      let quietSince = 0;
      const stop = (): void => {
        period?.unsubscribe();
        quiet?.unsubscribe();
        period = undefined;
        quiet = undefined;
      };
      const flush = (): void => {
        stop();
        for (const event of coalescer.flush()) subscriber.next(event);
      };
      subscriber.add(stop);
      subscriber.add(
        source.subscribe({
          next: (event) => {
            if (!coalescer.hold(event)) return subscriber.next(event);
            if (coalescer.size >= bufferedEventsMax) return flush();
            period ??= scheduler.schedule(flush, timerDelay(periodMs));
            // The events of a burst mostly arrive within the same millisecond, and can then share one timer.
            const now = scheduler.now();
            if (quiet !== undefined && now === quietSince) return;
            quietSince = now;
            quiet?.unsubscribe();
            quiet = scheduler.schedule(flush, timerDelay(quiescentMs));
          },
          error: (error: unknown) => subscriber.error(error),
          complete: () => {
            flush();
            subscriber.complete();
          },
        }),
      );
    });
}
