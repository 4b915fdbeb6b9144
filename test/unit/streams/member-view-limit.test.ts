/** The limit on the changes that a subscriber causes in its callback. */

import { take } from 'rxjs';
import { expect, it } from 'vitest';
import { MemberView, pendingUpdatesMax } from '../../../src/streams/member-view.ts';
import { changesOf } from '../../support/engine/changes.ts';

it('too many changes from a callback are refused, and any number from outside is applied', () => {
  const facts = changesOf([{ name: 'x', does: 'runs', role: 'web', port: 1 }])[0]?.facts ?? [];
  const cause = { kind: 'checkpoint' } as const;
  const noise = (count: number) =>
    Array.from(
      { length: count },
      () => ({ kind: 'node-forgotten', name: 'z', at: 0, cause }) as const,
    );
  const view = new MemberView();
  const outcomes: string[] = [];
  view.member$.pipe(take(1)).subscribe(() => {
    for (const count of [pendingUpdatesMax - facts.length, 1]) {
      try {
        view.apply(noise(count));
        outcomes.push('queued');
      } catch {
        outcomes.push('refused');
      }
    }
  });
  view.apply(facts);
  expect(outcomes).toEqual(['queued', 'refused']);
  expect(() => view.apply(noise(pendingUpdatesMax + 1))).not.toThrow();
});
