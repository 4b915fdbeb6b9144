/** What `watch` and `services$` emit, and when `waitFor` resolves. */

import { describe, expect, it, vi } from 'vitest';

import type { ChangeSet, Registry, WatchOptions } from '../../../../src/registry/api.ts';
import { encodeServiceRecord } from '../../../../src/wire/service-record.ts';
import { recordOf } from '../../../support/fakes/service-record.ts';
import { FakeNode } from '../../../support/fakes/fake-node.ts';

interface Told {
  readonly lines: string[];
  readonly sets: ChangeSet[];
  stop(this: void): void;
}

/** What a watch of `log` tells, as lines: `+a -b ~c | a c`. */
function told(registry: Registry, options?: WatchOptions): Told {
  const lines: string[] = [];
  const sets: ChangeSet[] = [];
  const names = (sign: string, list: ChangeSet['added']): string[] =>
    list.map(({ node }) => sign + node);
  const subscription = registry.watch('log', options).subscribe({
    next: (set) => {
      sets.push(set);
      const changes = [
        ...names('+', set.added),
        ...names('-', set.removed),
        ...names('~', set.changed),
      ];
      lines.push(`${changes.join(' ')} | ${names('', set.instances).join(' ')}`);
    },
    complete: () => lines.push('end'),
  });
  return { lines, sets, stop: () => subscription.unsubscribe() };
}

async function opened(): Promise<{ node: FakeNode; registry: Registry }> {
  const node = new FakeNode();
  const registry = await node.open();
  for (const name of ['a', 'b', 'c']) node.setMember(name, 'alive');
  node.offer('a', 'log');
  return { node, registry };
}

describe('watch', () => {
  it('emits the current state first, then each change synchronously', async () => {
    const { node, registry } = await opened();
    const { lines, sets } = told(registry);
    node.offer('b', 'log');
    node.offer('a', 'log', { port: 81 });
    node.offer('c', 'other');
    node.withdraw('b', 'log');
    expect(lines).toEqual(['+a | a', '+b | a b', '~a | a b', '-b | a']);
    expect(sets[2]?.previous[0]?.port).toBe(80);
    expect(sets[2]?.changed[0]?.port).toBe(81);
    const revisions = sets.map(({ revision }) => revision);
    expect(revisions).toEqual([...new Set(revisions)].sort((x, y) => x - y));
  });

  it('emits one change-set for one delta, and for one failed member', async () => {
    const { node, registry } = await opened();
    node.offer('a', 'log', { id: 'second' });
    const { lines } = told(registry);
    node.setMember('a', 'failed');
    node.setMember('a', 'alive');
    expect(lines).toEqual(['+a +a | a a', '-a -a | ', '+a +a | a a']);
  });

  it.each([
    ['as a new process', 2],
    ['without a registry', 0],
  ])('shows no instance of the previous epoch when a member is back %s', async (_, epoch) => {
    const { node, registry } = await opened();
    const { lines } = told(registry);
    node.setMember('a', 'failed');
    const waiting = registry.waitFor('log');
    node.epochs.set('a', epoch);
    node.setMember('a', 'alive');
    expect(registry.resolve('log', { healthy: false })).toEqual([]);
    node.tellDeltas({ owner: 'a', epoch: 2, from: 0, to: 0, entries: [] });
    node.epochs.set('a', 2);
    node.setMember('a', 'alive');
    const body = encodeServiceRecord(recordOf('log', { port: 81 }));
    const entries = [{ id: 'log', version: 1, time: 0, body }];
    node.tellDeltas({ owner: 'a', epoch: 2, from: 0, to: 1, entries });
    expect(lines).toEqual(['+a | a', '-a | ', '+a | a']);
    expect(await waiting).toMatchObject([{ port: 81 }]);
  });

  it('keeps showing this node’s services when the node begins a later epoch', async () => {
    const { node, registry } = await opened();
    await registry.register({ service: 'log', port: 80 });
    const { lines } = told(registry);
    node.epochs.set('self', 2 ** 50);
    node.setMember('self', 'alive');
    expect(lines).toEqual(['+a +self | a self']);
  });

  it('emits an empty first change-set, and later changes', async () => {
    const { node, registry } = await opened();
    node.withdraw('a', 'log');
    const { lines, stop } = told(registry);
    node.offer('b', 'log');
    stop();
    node.offer('c', 'log');
    expect(lines).toEqual([' | ', '+b | b']);
  });

  it('emits only matching instances', async () => {
    const { node, registry } = await opened();
    const byTag = told(registry, { tag: 'v2' });
    const all = told(registry, { healthy: false });
    node.offer('a', 'log', { mode: 'draining' });
    node.offer('b', 'log', { tags: ['v2'] });
    node.offer('b', 'log', { tags: ['v3'] });
    expect(byTag.lines).toEqual([' | ', '+b | b', '-b | ']);
    expect(all.lines).toEqual(['+a | a', '~a | a', '+b | a b', '~b | a b']);
  });

  it('waits for a burst to settle, at most ten times as long', async () => {
    const { node, registry } = await opened();
    const { lines } = told(registry, { settleMs: 100 });
    node.offer('b', 'log');
    node.clock.pass(99);
    node.offer('c', 'log');
    node.clock.pass(99);
    expect(lines).toEqual(['+a | a']);
    node.clock.pass(1);
    expect(lines).toEqual(['+a | a', '+b +c | a b c']);
    for (let count = 0; count < 12; count += 1) {
      node.offer('a', 'log', { port: 1_000 + count });
      node.clock.pass(90);
    }
    expect(lines[2]).toBe('~a | a b c');
    // What came and went meanwhile is nobody's news.
    node.clock.pass(1_000);
    const count = lines.length;
    node.setMember('b', 'suspect');
    node.withdraw('b', 'log');
    node.offer('b', 'log');
    node.setMember('c', 'failed');
    node.setMember('c', 'alive');
    node.clock.pass(100);
    expect(lines.slice(count)).toEqual(['~b ~c | a b c']);
    expect(node.clock.timers).toBe(0);
  });

  it('ends when the node is shut down, after emitting the delayed changes', async () => {
    const { node, registry } = await opened();
    const { lines } = told(registry, { settleMs: 100 });
    node.offer('b', 'log');
    node.shutdown();
    expect(lines).toEqual(['+a | a', '+b | a b', 'end']);
    expect(registry.resolve('log')).toHaveLength(2);
    expect(told(registry).lines).toEqual(['+a +b | a b', 'end']);
  });

  it('looks at the changed instance only, however many there are', async () => {
    const { node, registry } = await opened();
    for (let index = 0; index < 100; index += 1) {
      node.setMember(`n${index}`, 'alive');
      node.offer(`n${index}`, 'log', { tags: ['v1'] });
    }
    const { sets } = told(registry, { tag: ['v1'] });
    // The watch goes through its tags once for each instance that it looks at.
    const every = vi.spyOn(Array.prototype, 'every');
    node.setMember('n7', 'suspect');
    const compared = every.mock.contexts.filter((list) => String(list) === 'v1').length;
    every.mockRestore();
    expect(sets.at(-1)?.changed).toMatchObject([{ node: 'n7', nodeStatus: 'suspect' }]);
    expect(compared).toBeLessThanOrEqual(2);
  });

  it('is not misled by a subscriber that sorts the instances', async () => {
    const { node, registry } = await opened();
    const { lines, sets } = told(registry);
    node.offer('b', 'log');
    for (const { instances } of sets) (instances as unknown[]).reverse();
    node.withdraw('a', 'log');
    expect(lines.at(-1)).toBe('-a | b');
  });

  it('removes an instance whose id passes to another service', async () => {
    const { node, registry } = await opened();
    const { lines } = told(registry);
    const body = encodeServiceRecord(recordOf('log', { service: 'other' }));
    node.tell('a', [{ id: 'log', body }]);
    expect(lines).toEqual(['+a | a', '-a | ']);
  });

  it('emits a change that happens during its first change-set', async () => {
    const { node, registry } = await opened();
    const sizes: number[] = [];
    registry.watch('log').subscribe(({ instances }) => {
      if (sizes.push(instances.length) === 1) node.offer('b', 'log');
    });
    expect(sizes).toEqual([1, 2]);
  });

  it('emits the last state, and ends, if it begins after the shutdown', async () => {
    const { node, registry } = await opened();
    node.shutdown();
    expect(told(registry).lines).toEqual(['+a | a', 'end']);
  });

  it('refuses options that it does not know', async () => {
    const { registry } = await opened();
    const options = { strategy: 'random' } as WatchOptions;
    expect(() => registry.watch('log', options)).toThrow(/no option strategy/);
    expect(() => registry.watch('log', { settleMs: -1 })).toThrow(/settleMs/);
  });
});

describe('services$', () => {
  it('lists all services by name, and emits when a summary changes', async () => {
    const { node, registry } = await opened();
    const lines: string[] = [];
    registry.services$.subscribe((services) => {
      lines.push(
        [...services.values()]
          .map(({ service, instances, healthy, tags }) =>
            `${service} ${healthy}/${instances} ${tags.join(',')}`.trim(),
          )
          .join('; '),
      );
    });
    node.offer('b', 'api', { tags: ['v1'] });
    node.offer('b', 'api', { tags: ['v1'], port: 81 });
    node.setMember('b', 'failed');
    node.setMember('b', 'left');
    expect(lines).toEqual(['log 1/1', 'api 1/1 v1; log 1/1', 'api 0/1 v1; log 1/1', 'log 1/1']);
    expect([...registry.services.keys()]).toEqual(['log']);
  });

  it('is up to date when a watch emits a change', async () => {
    const { node, registry } = await opened();
    const seen: (number | undefined)[] = [];
    registry.watch('log').subscribe(() => seen.push(registry.services.get('log')?.instances));
    node.offer('b', 'log');
    expect(seen).toEqual([1, 2]);
  });
});

describe('waitFor', () => {
  it('resolves at once, or as soon as there are enough that can be used', async () => {
    const { node, registry } = await opened();
    expect(await registry.waitFor('log')).toHaveLength(1);
    const two = registry.waitFor('log', { min: 2, minHealthy: 2 });
    node.offer('b', 'log', { mode: 'maintenance' });
    node.offer('c', 'log');
    expect((await two).map((instance) => instance.node).sort()).toEqual(['a', 'c']);
  });

  it('ends with the reason of its signal', async () => {
    const { node, registry } = await opened();
    const stop = new AbortController();
    const waiting = registry.waitFor('none', { signal: stop.signal });
    stop.abort(new Error('too long'));
    await expect(waiting).rejects.toThrow('too long');
    node.offer('a', 'none');
    await expect(registry.waitFor('log', { signal: stop.signal })).rejects.toThrow('too long');
    const signal = stop as unknown as AbortSignal;
    await expect(registry.waitFor('log', { signal })).rejects.toThrow(/signal is not valid/);
  });

  it('ends with ERR_STATE when the node is shut down', async () => {
    const { node, registry } = await opened();
    const waiting = registry.waitFor('none');
    node.shutdown();
    await expect(waiting).rejects.toMatchObject({
      code: 'ERR_STATE',
      details: { state: 'shutdown' },
    });
    await expect(registry.waitFor('none')).rejects.toMatchObject({ code: 'ERR_STATE' });
  });
});
