/** A burst is emitted when it pauses, has lasted for a period or fills the buffer, with the latest events of each name. */

import * as fc from 'fast-check';
import { Subject, VirtualTimeScheduler } from 'rxjs';
import { expect, it } from 'vitest';
import { coalesceEvents } from '../../../src/streams/coalesce.ts';
import type { Coalescable } from '../../../src/streams/coalesce-user-events.ts';
import { cases } from '../../support/runner/cases.ts';

const [periodMs, quiescentMs] = [305, 101];

type Numbered = Coalescable & { readonly id: number };

const arrivals = fc.array(
  fc.record({
    afterMs: fc.constantFrom(0, 0, 50, 100, 100, 150, 400),
    name: fc.constantFrom('deploy', 'flush'),
    time: fc.nat(3),
    coalesce: fc.constantFrom(true, true, true, false),
  }),
  { maxLength: 20, size: 'max' },
);

function latestOf(burst: readonly Numbered[]): Numbered[] {
  return burst.filter(
    (one) => !burst.some(({ name, time }) => name === one.name && time > one.time),
  );
}

it('coalesceEvents emits the latest events of each name in a burst, on time and in order', async () => {
  const endings = fc.constantFrom('goes on', 'completes', 'fails', 'unsubscribes');
  const property = fc.property(arrivals, endings, (scenario, ending) => {
    const scheduler = new VirtualTimeScheduler();
    const source = new Subject<Numbered>();
    const seen: (Numbered & { readonly at: number })[] = [];
    let end: unknown;
    const subscription = source
      .pipe(coalesceEvents({ periodMs, quiescentMs, scheduler }))
      .subscribe({
        next: (event) => seen.push({ ...event, at: scheduler.now() }),
        error: (error: unknown) => (end = error),
        complete: () => (end = 'completes'),
      });

    const dueAt = new Map<number, number>();
    let [now, startedAt, lastAt, burst] = [0, 0, 0, [] as Numbered[]];
    const burstEndsAt = (): number => Math.min(startedAt + periodMs, lastAt + quiescentMs);
    const flush = (at: number): void => {
      for (const { id } of latestOf(burst)) dueAt.set(id, at);
      burst = [];
    };
    for (const [id, { afterMs, ...fields }] of scenario.entries()) {
      const event = { ...fields, id };
      now += afterMs;
      scheduler.schedule(() => source.next(event), now);
      if (burstEndsAt() < now) flush(burstEndsAt());
      if (!event.coalesce) dueAt.set(id, now);
      else {
        if (burst.push(event) === 1) startedAt = now;
        lastAt = now;
      }
    }
    scheduler.schedule(() => {
      if (ending === 'completes') source.complete();
      if (ending === 'fails') source.error(ending);
      if (ending === 'unsubscribes') subscription.unsubscribe();
    }, now);
    scheduler.flush();
    if (ending === 'goes on' || ending === 'completes')
      flush(ending === 'goes on' ? burstEndsAt() : now);

    expect(new Map(seen.map(({ id, at }) => [id, at]))).toEqual(dueAt);
    expect(seen).toHaveLength(dueAt.size);
    const held = seen.filter(({ coalesce }) => coalesce);
    expect(held).toEqual(held.toSorted((one, other) => one.at - other.at || one.time - other.time));
    expect(end).toBe(ending === 'completes' || ending === 'fails' ? ending : undefined);
    if (ending === 'goes on') return;
    // No timer outlives the subscription.
    expect([scheduler.now(), source.observed]).toEqual([now, false]);
  });
  await fc.assert(property, { numRuns: cases(2_000) });
});
