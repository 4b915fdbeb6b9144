/** A takeover of many copies takes longer than one TTL. */

import { BehaviorSubject, Subject } from 'rxjs';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { candidateInput } from '../../../../src/backends/mirror/candidates.ts';
import { wantedCopies } from '../../../../src/backends/mirror/copies.ts';
import type { CopyTarget } from '../../../../src/backends/mirror/offers.ts';
import { runMirror } from '../../../../src/backends/mirror/run-mirror.ts';
import type { Side } from '../../../../src/backends/mirror/side.ts';
import type { ServiceInstance } from '../../../../src/registry/api.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function instance(fields: object): ServiceInstance {
  const usual = { service: 'web', node: 'a', address: '10.0.0.1', meta: {}, checks: [] };
  return { ...usual, status: 'passing', nodeStatus: 'alive', ...fields } as never;
}

const original = (port: number) => instance({ id: `web-${port}`, port });
const candidate = (name: string, since: number) =>
  instance(candidateInput({ name, group: 'all', since }));

it('a successor begins with the copies that expire first', () => {
  const copy = (mirror: string, port: number, epoch: number) =>
    instance({ id: `mirror-${mirror}/a/web-${port}`, port, epoch, meta: { 'mirrored-from': 'a' } });
  const target = [copy('old', 1, 30), copy('old', 2, 10), copy('old', 3, 20), copy('new', 2, 99)];
  const wanted = wantedCopies([1, 2, 3].map(original), target, 'new');
  expect([...wanted.values()].map(({ port }) => port)).toEqual([2, 3, 1]);
});

it.each(['stops', 'is replaced'])(
  'a mirror that %s keeps its copies for as long as the takeover may take',
  async (how) => {
    let copies = 0;
    const none = async (): Promise<void> => undefined;
    const offers = async (name: string): Promise<CopyTarget> => {
      const step = name === 'old' ? 1 : 0;
      const copy = { update: none, report: none, deregister: async () => void (copies -= step) };
      const register = async () => {
        copies += step;
        return copy;
      };
      return {
        takeoverMs: 60_000,
        register,
        [Symbol.asyncDispose]: async () => void (copies -= step * copies),
      };
    };
    const side = (snapshot$: Side['snapshot$']): Side => ({
      snapshot$,
      offers,
      [Symbol.asyncDispose]: none,
    });
    const source$ = new BehaviorSubject({ instances: [original(1)], outdated: '' });
    const target$ = new BehaviorSubject({ instances: [candidate('old', 2)], outdated: '' });
    const stop$ = new Subject<void>();
    const sides = { from: side(source$), to: side(target$) };
    const options = { name: 'old', group: 'all', since: 2, ttlMs: 15_000, sides, stop$ };
    const running = runMirror({ ...options, copied: () => undefined, warn: () => undefined });
    await vi.advanceTimersByTimeAsync(0);
    target$.next({ instances: [candidate('new', 1)], outdated: '' });
    if (how === 'stops') stop$.next();
    await vi.advanceTimersByTimeAsync(59_000);
    expect(copies).toBe(1);
    await vi.advanceTimersByTimeAsync(2_000);
    expect(copies).toBe(0);
    stop$.next();
    await running;
  },
);
