/** What a mirror does while it takes the place of another, gives up its own, or stands by. */

import { BehaviorSubject, Subject, tap } from 'rxjs';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { candidateInput, cutOffSince } from '../../../../src/backends/mirror/candidates.ts';
import { wantedCopies } from '../../../../src/backends/mirror/copies.ts';
import type { CopyWriter } from '../../../../src/backends/mirror/copy-writer.ts';
import { runMirror } from '../../../../src/backends/mirror/run-mirror.ts';
import type {
  RegistryAdapter,
  Snapshot,
} from '../../../../src/backends/mirror/registry-adapter.ts';
import type { ServiceInput, ServiceInstance } from '../../../../src/registry/api.ts';

const ttlMs = 15_000;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function instance(fields: object): ServiceInstance {
  const usual = {
    service: 'web',
    node: 'a',
    address: '10.0.0.1',
    version: 1,
    meta: {},
    checks: [],
  };
  return { ...usual, mode: 'serving', status: 'passing', nodeStatus: 'alive', ...fields } as never;
}

const original = (port: number, more = {}) => instance({ id: `web-${port}`, port, ...more });
const copy = (mirror: string, port: number, more = {}) =>
  original(port, { id: `mirror-${mirror}/a/web-${port}`, meta: { 'mirrored-from': 'a' }, ...more });
const candidate = (name: string, since: number, group = 'all') =>
  instance(candidateInput({ name, group, since }));
const me = candidate('me', 2);

/** Runs the mirror `me` between two registries whose instances the test sets. */
async function start(originals: ServiceInstance[], listed: ServiceInstance[], more = {}) {
  /** The tags of its copies, by port. */
  const copies = new Map<number | undefined, unknown>();
  const [removed, warnings, renewals]: [string[], string[], number[]] = [[], [], []];
  const none = async (): Promise<void> => undefined;
  const openWriter = async (name: string, _ttlMs: number, renewMs: number): Promise<CopyWriter> => {
    const own = name === 'me' ? copies : new Map();
    renewals.push(renewMs);
    const register = async ({ port, tags }: ServiceInput) => {
      own.set(port, tags);
      return {
        update: async (change: object) => void own.set(port, Reflect.get(change, 'tags')),
        report: none,
        deregister: async () => void own.delete(port),
      };
    };
    return {
      register,
      beginHandOver: () => undefined,
      [Symbol.asyncDispose]: async () => own.clear(),
    };
  };
  const sideOf = (instances: readonly ServiceInstance[]) => {
    const snapshot$ = new BehaviorSubject<Snapshot>({ instances, outdated: '' });
    const remove: RegistryAdapter['remove'] = async ({ id }) => void removed.push(id);
    const set = async (now: readonly ServiceInstance[], outdated = ''): Promise<void> => {
      snapshot$.next({ instances: now, outdated });
      await vi.advanceTimersByTimeAsync(0);
    };
    const subscribed = vi.fn<() => void>();
    const watched$ = snapshot$.pipe(tap({ subscribe: subscribed }));
    return {
      snapshot$: watched$,
      subscribed,
      openWriter,
      remove,
      set,
      [Symbol.asyncDispose]: none,
    };
  };
  const [source, target, stop$] = [sideOf(originals), sideOf(listed), new Subject<void>()];
  const end: { outcome?: unknown } = {};
  void runMirror({
    name: 'me',
    group: 'all',
    since: 2,
    ttlMs,
    registries: { from: source, to: target },
    stop$,
    copied: () => undefined,
    warn: (text) => warnings.push(text),
    ...more,
  }).then(
    () => (end.outcome = 'stopped'),
    (error: unknown) => (end.outcome = error),
  );
  await vi.advanceTimersByTimeAsync(0);
  return { source, target, copies, removed, warnings, renewals, end, stop: () => stop$.next() };
}

it('a mirror asks for its copies to be renewed as often as its own registration', async () => {
  const { renewals } = await start([], [me]);
  expect(renewals).toEqual([1_667, 1_667]);
});

it('a copy has one check for the health of its node, whether or not the source lists one', () => {
  const listed = [{ name: 'node', kind: 'node', status: 'warning' }];
  const source = [[], listed].map((checks, port) =>
    original(port, { checks, nodeHealth: 'warning' }),
  );
  const checks = [{ name: 'node', initialStatus: 'warning' }];
  expect([...wantedCopies(source, [], 'me').values()]).toMatchObject([{ checks }, { checks }]);
});

describe('a successor', () => {
  it('begins with the copies that expire first', () => {
    const target = [30, 10, 20].map((epoch, at) => copy('old', at + 1, { epoch }));
    const source = [1, 2, 3].map((port) => original(port));
    const wanted = wantedCopies(source, [...target, copy('new', 2, { epoch: 99 })], 'new');
    expect([...wanted.values()].map(({ port }) => port)).toEqual([2, 3, 1]);
  });

  it('removes the copy of a dead mirror once, when the target lists its own', async () => {
    const old = [copy('old', 1), copy('old', 2)];
    const { target, removed } = await start([original(1), original(2)], [me, ...old]);
    await target.set([me, ...old, copy('me', 2, { isStale: true })]);
    await target.set([me, ...old, copy('me', 1)], 'The connection is lost.');
    expect(removed).toEqual([]);
    await target.set([me, ...old, copy('me', 1)]);
    await vi.advanceTimersByTimeAsync(ttlMs);
    expect(removed).toEqual(['mirror-old/a/web-1']);
  });

  it('first removes the copies of instances that have failed, drain or are gone', async () => {
    const old = [1, 2, 3, 4, 5].map((port) => copy('old', port));
    const source = [original(2, { status: 'critical' }), original(3, { mode: 'draining' })];
    const { target, removed } = await start(
      [...source, original(4), original(5)],
      [candidate('old', 1), me, ...old],
    );
    expect(removed).toEqual([]);
    await target.set([me, ...old, copy('me', 5)]);
    expect(removed).toEqual([3, 2, 1, 5].map((port) => `mirror-old/a/web-${port}`));
  });

  it('leaves an old copy that is unhealthy like its original until it has its own', async () => {
    const failed = { status: 'critical' };
    const { removed } = await start([original(1, failed)], [me, copy('old', 1, failed)]);
    expect(removed).toEqual([]);
  });

  it('removes nothing before it is the active mirror', async () => {
    const listed = [candidate('first', 1), me, copy('old', 1)];
    const { removed } = await start([original(1, { status: 'critical' })], listed);
    expect(removed).toEqual([]);
  });

  it('does not trust an outdated source that lacks an instance', async () => {
    const { source, target, removed } = await start([], [candidate('old', 1), me]);
    await source.set([], 'The connection is lost.');
    await target.set([me, copy('old', 1)]);
    expect(removed).toEqual([]);
  });

  it('leaves the copies of another group, and those of a running mirror', async () => {
    const running = [candidate('later', 3), copy('later', 1), copy('me', 1)];
    const { target, removed } = await start([original(1)], [me, candidate('far', 1, 'other')]);
    await target.set([me, copy('far', 9), ...running]);
    expect(removed).toEqual([]);
  });
});

describe('a successor whose predecessor was only frozen', () => {
  const thawed = [candidate('old', 1), me, copy('me', 1)];
  async function thaw() {
    const mirror = await start([original(1)], [me, copy('me', 1), copy('old', 1)]);
    expect(mirror.removed).toEqual(['mirror-old/a/web-1']);
    // The target still lists the removed copy.
    await mirror.target.set([...thawed, copy('old', 1)]);
    return mirror;
  }

  it('keeps its copy until the one that it removed has gone and is back', async () => {
    const { target, copies } = await thaw();
    await target.set(thawed);
    expect(copies.size).toBe(1);
    await target.set([...thawed, copy('old', 1)]);
    expect(copies.size).toBe(0);
  });

  it('keeps its copy until the one that it removed has a new version', async () => {
    const { target, copies } = await thaw();
    expect(copies.size).toBe(1);
    await target.set([...thawed, copy('old', 1, { version: 2 })]);
    expect(copies.size).toBe(0);
  });

  it('keeps its copy for only a TTL if the removal never shows', async () => {
    const { copies } = await thaw();
    await vi.advanceTimersByTimeAsync(ttlMs);
    expect(copies.size).toBe(0);
  });

  it('removes the same copy again at the next takeover', async () => {
    const { source, target, removed } = await thaw();
    await source.set([original(1, { status: 'critical' })]);
    await target.set([me, copy('old', 1)]);
    expect(removed).toEqual(['mirror-old/a/web-1', 'mirror-old/a/web-1']);
  });
});

describe.each(['stops', 'is replaced'])('a mirror that %s', (how) => {
  const next = candidate('new', 1);
  const ports = [1, 2, 3];
  async function handOver() {
    const mirror = await start(
      ports.map((port) => original(port)),
      [me],
    );
    if (how === 'stops') mirror.stop();
    await mirror.target.set([next]);
    return mirror;
  }

  it('keeps each copy until its successor has written it, however long they all take', async () => {
    const { target, copies, end } = await handOver();
    for (const written of ports) {
      await vi.advanceTimersByTimeAsync(ttlMs - 1_000);
      expect([...copies.keys()]).toEqual(ports.slice(written - 1));
      await target.set([next, ...ports.slice(0, written).map((port) => copy('new', port))]);
    }
    expect([copies.size, end.outcome]).toEqual([0, how === 'stops' ? 'stopped' : undefined]);
  });

  it('gives up when its successor has written nothing for a TTL', async () => {
    const { copies, end } = await handOver();
    await vi.advanceTimersByTimeAsync(ttlMs - 1_000);
    expect(copies.size).toBe(3);
    await vi.advanceTimersByTimeAsync(1_000);
    expect([copies.size, end.outcome]).toEqual([0, how === 'stops' ? 'stopped' : undefined]);
  });

  it('gives a further successor a whole TTL', async () => {
    const { target, copies } = await handOver();
    await vi.advanceTimersByTimeAsync(ttlMs - 1_000);
    await target.set([candidate('further', 1)]);
    await vi.advanceTimersByTimeAsync(ttlMs - 1_000);
    expect(copies.size).toBe(3);
  });

  it('keeps its remaining copies up to date, and adds none', async () => {
    const { source, copies } = await handOver();
    await source.set([original(1, { tags: ['v2'] }), original(4)]);
    expect([...copies]).toEqual([[1, ['v2']]]);
  });
});

it('a replaced mirror keeps its copies while its successor has no source either', async () => {
  const { target, copies } = await start([original(1)], [me]);
  await target.set([candidate('new', cutOffSince + 1)]);
  await vi.advanceTimersByTimeAsync(4 * ttlMs);
  expect(copies.size).toBe(1);
});

it('a mirror that is replaced a second time gives its successor a whole TTL again', async () => {
  const { target, copies } = await start([original(1)], [me]);
  await target.set([candidate('new', 1), me]);
  await target.set([me]);
  await vi.advanceTimersByTimeAsync(2 * ttlMs);
  await target.set([candidate('new', 1), me]);
  expect(copies.size).toBe(1);
});

describe('a stopping mirror', () => {
  it('keeps its copies while the target still lists it as the active one', async () => {
    const { copies, end, stop } = await start(
      [original(1)],
      [me, candidate('later', 3), copy('me', 1)],
    );
    stop();
    await vi.advanceTimersByTimeAsync(1_000);
    expect([copies.size, end.outcome]).toEqual([1, undefined]);
  });

  it.each([
    { whom: 'no successor', listed: [], waitMs: 0 },
    {
      whom: 'a successor without a source',
      listed: [candidate('new', cutOffSince)],
      waitMs: ttlMs,
    },
  ])('ends after $waitMs ms with $whom', async ({ listed, waitMs }) => {
    const { target, end, stop } = await start([original(1)], [me]);
    stop();
    await target.set(listed);
    await vi.advanceTimersByTimeAsync(waitMs);
    expect(end.outcome).toBe('stopped');
  });

  it('never lets go of its source, which would forget the instances that it retains', async () => {
    const { source, stop } = await start([original(1)], [me]);
    stop();
    await vi.advanceTimersByTimeAsync(1_000);
    expect(source.subscribed).toHaveBeenCalledOnce();
  });
});

describe('a standby in the default group', () => {
  const derived = { isGroupDerived: true };
  const active = [candidate('old', 1), me];
  const unrelated = [...active, copy('old', 9)];

  it('ends with an error if the active mirror copies only other instances, within a TTL', async () => {
    const { end } = await start([original(1)], unrelated, derived);
    await vi.advanceTimersByTimeAsync((2 * ttlMs) / 3);
    expect(end.outcome).toBeUndefined();
    await vi.advanceTimersByTimeAsync(ttlMs / 3);
    expect(end.outcome).toMatchObject({
      code: 'ERR_OPTION',
      message: expect.stringContaining('their own -group'),
    });
  });

  it('warns once if the active mirror copies nothing', async () => {
    const { end, warnings } = await start([original(1)], active, derived);
    await vi.advanceTimersByTimeAsync(4 * ttlMs);
    expect([end.outcome, warnings]).toEqual([undefined, [expect.stringContaining('-group')]]);
  });

  it('goes on through a long cut of the source, once the two mirrors have agreed', async () => {
    const { source, end } = await start([original(1)], unrelated, derived);
    await vi.advanceTimersByTimeAsync(ttlMs / 2);
    await source.set([original(1), original(9)]);
    await source.set([original(1)]);
    await vi.advanceTimersByTimeAsync(10 * ttlMs);
    expect(end.outcome).toBeUndefined();
  });

  it.each([
    { when: 'its group is named', options: {} },
    { when: 'it becomes the active mirror', target: [me] },
    { when: 'it has nothing to copy', source: [] },
    { when: 'its source is outdated', sourceOutdated: 'lost' },
    { when: 'its target is outdated', targetOutdated: 'lost' },
    {
      when: 'the active mirror has no source',
      target: [candidate('old', cutOffSince), copy('old', 9)],
    },
  ])(
    'goes on if $when',
    async ({ options = derived, source = [original(1)], target = unrelated, ...lost }) => {
      const mirror = await start(source, target, options);
      await mirror.source.set(source, lost.sourceOutdated);
      await mirror.target.set(target, lost.targetOutdated);
      await vi.advanceTimersByTimeAsync(4 * ttlMs);
      expect([mirror.end.outcome, mirror.warnings]).toEqual([undefined, []]);
    },
  );
});
