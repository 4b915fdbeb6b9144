/** The limit on the events that `coalesceEvents` holds back. */

import { Subject, VirtualTimeScheduler } from 'rxjs';
import { expect, it } from 'vitest';
import { bufferedEventsMax, coalesceEvents } from '../../../src/streams/coalesce.ts';
import type { Coalescable } from '../../../src/streams/coalesce-user-events.ts';

it.each([2, 5])(
  'a full buffer is emitted at once, and %i replaced events take no room in it',
  (replaced) => {
    const source = new Subject<Coalescable>();
    let count = 0;
    source
      .pipe(coalesceEvents({ scheduler: new VirtualTimeScheduler() }))
      .subscribe(() => (count += 1));
    for (const bursts of [0, 1]) {
      for (let each = 0; each < replaced; each += 1)
        source.next({ name: 'e', time: 1, coalesce: true });
      for (let each = 1; each < bufferedEventsMax; each += 1)
        source.next({ name: each < 9 ? 'e' : `e${each}`, time: 2, coalesce: true });
      expect(count).toBe(bursts * bufferedEventsMax);
      source.next({ name: 'last', time: 2, coalesce: true });
      expect(count).toBe((bursts + 1) * bufferedEventsMax);
    }
  },
);
