import { Subject } from 'rxjs';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { retainMissing } from '../../../../src/backends/mirror/retain-missing.ts';
import type { InstancesResponse } from '../../../../src/ports/rpc/extensions/registry-commands.ts';
import { instanceAt } from '../../../support/fakes/fake-registry.ts';

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

it('instances that a restarted agent lacks are kept as stale until it has had time to learn them', () => {
  const answer$ = new Subject<InstancesResponse>();
  const seen: string[] = [];
  const subscription = retainMissing(answer$, 15_000).subscribe(({ instances }) => {
    seen.push(instances.map(({ port, isStale }) => `${port}${isStale ? '?' : ''}`).join(' '));
  });
  const answer = (startedAt: number, ...ports: readonly number[]): void => {
    const instances = ports.map((port) => instanceAt({ port }));
    answer$.next({ instances, outdated: '', startedAt, failed: [] });
  };
  answer(1, 80, 81, 82);
  answer(1, 80, 81);
  answer(2);
  answer(2, 81);
  vi.advanceTimersByTime(15_000);
  answer(2, 81, 83);
  expect(seen).toEqual(['80 81 82', '80 81', '80? 81?', '81 80?', '81', '81 83']);
  subscription.unsubscribe();
  expect(vi.getTimerCount()).toBe(0);
});
