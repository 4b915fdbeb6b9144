/** What becomes of services whose node's process is proven gone, or restarts. */

import { describe, expect, it } from 'vitest';

import type { Cause } from '../../../../src/model/members/fact.ts';
import { encodeServiceRecord } from '../../../../src/wire/service-record.ts';
import { recordOf } from '../../../support/fakes/service-record.ts';
import { FakeNode } from '../../../support/fakes/fake-node.ts';

const gone: Cause = { kind: 'process-gone', witnesses: ['self'], checkedForMs: 150 };
const told: Cause = { kind: 'gossip', via: '10.0.0.2:7946' };

describe('members whose processes are proven gone', () => {
  const names = ['a', 'b', 'c', 'd', 'e'];

  async function six() {
    const node = new FakeNode();
    const registry = await node.open();
    for (const name of names) {
      node.setMember(name, 'alive');
      node.offer(name, 'web');
    }
    const fail = (cause: Cause, ...failed: readonly string[]): void => {
      node.cause = cause;
      for (const name of failed) node.setMember(name, 'failed');
    };
    const resolved = () =>
      registry
        .resolve('web')
        .map((one) => one.node)
        .sort();
    return { node, registry, fail, resolved };
  }

  it.each([
    ['this node is a witness', gone],
    ['a witness says so, without a suspicion', told],
  ])('do not freeze the registry if %s', async (_, cause) => {
    const { registry, fail, resolved } = await six();
    fail(cause, 'a', 'b', 'c', 'd');
    expect([registry.freeze, resolved()]).toEqual([{ isFrozen: false }, ['e']]);
  });

  it('are not kept by a freeze that others cause', async () => {
    const { node, registry, fail, resolved } = await six();
    fail(gone, 'a');
    for (const name of ['b', 'c', 'd']) node.setMember(name, 'suspect');
    fail(told, 'b', 'c', 'd');
    fail(gone, 'e');
    expect([registry.freeze.isFrozen, resolved()]).toEqual([true, ['b', 'c', 'd']]);
  });

  it('are kept during a freeze if this node only heard of the death, because it may have missed the suspicion', async () => {
    const { node, fail, resolved } = await six();
    node.pause(5_000);
    fail(told, 'a');
    expect(resolved()).toEqual(names);
  });
});

describe('a service with restartGraceMs', () => {
  async function offered() {
    const node = new FakeNode();
    const registry = await node.open();
    node.setMember('agent', 'alive');
    node.offer('agent', 'web', { restartGraceMs: 5_000 });
    node.offer('agent', 'web', { id: 'tied' });
    const sets: string[] = [];
    registry.watch('web').subscribe(({ instances }) => {
      sets.push(
        instances.map(({ id, port, isStale }) => `${id}:${port}${isStale ? '?' : ''}`).join(' '),
      );
    });
    const setStatus = (status: 'alive' | 'failed' | 'left', cause: Cause, epoch = 1): void => {
      node.cause = cause;
      node.epochs.set('agent', epoch);
      node.setMember('agent', status);
    };
    const registerAgain = (): void => {
      const body = encodeServiceRecord(recordOf('web', { port: 81, restartGraceMs: 5_000 }));
      const entries = [{ id: 'web', version: 1, time: 0, body }];
      node.tellDeltas({ owner: 'agent', epoch: 2, from: 0, to: 1, entries });
    };
    return { node, sets, setStatus, registerAgain };
  }

  it('never vanishes while its node dies, comes back without a registry, opens one and registers it again', async () => {
    const { node, sets, setStatus, registerAgain } = await offered();
    setStatus('failed', gone);
    node.clock.pass(2_000);
    setStatus('alive', told, 0);
    node.tellDeltas({ owner: 'agent', epoch: 0, from: 0, to: 0, entries: [] });
    setStatus('alive', told, 2);
    node.tellDeltas({ owner: 'agent', epoch: 2, from: 0, to: 0, entries: [] });
    registerAgain();
    expect(sets).toEqual(['tied:80 web:80', 'web:80?', 'web:80?', 'web:81']);
    expect(node.clock.timers).toBe(0);
  });

  it('is kept through a restart that was too quick to be noticed, whether the tag or the services come first', async () => {
    const byTag = await offered();
    byTag.setStatus('alive', told, 2);
    byTag.registerAgain();
    expect(byTag.sets).toEqual(['tied:80 web:80', 'web:80?', 'web:81']);
    const byDelta = await offered();
    byDelta.node.tellDeltas({ owner: 'agent', epoch: 2, from: 0, to: 0, entries: [] });
    expect(byDelta.sets).toEqual(['tied:80 web:80', 'web:80?']);
  });

  it.each(['failed', 'alive'] as const)(
    'goes after that time, counted from the death, if its node is %s then',
    async (status) => {
      const { node, sets, setStatus } = await offered();
      setStatus('failed', gone);
      node.clock.pass(4_000);
      if (status === 'alive') setStatus('alive', told, 2);
      node.clock.pass(999);
      expect(sets.at(-1)).toBe('web:80?');
      node.clock.pass(1);
      expect(sets.at(-1)).toBe('');
    },
  );

  it('goes at once when it is deregistered, its node leaves, or its machine stops answering', async () => {
    const deregistered = await offered();
    deregistered.node.withdraw('agent', 'web');
    expect(deregistered.sets.at(-1)).toBe('tied:80');
    const left = await offered();
    left.setStatus('left', told);
    expect(left.sets.at(-1)).toBe('');
    const silent = await offered();
    silent.node.setMember('agent', 'suspect');
    silent.setStatus('failed', told);
    silent.setStatus('alive', told, 2);
    expect(silent.sets.slice(2)).toEqual(['']);
  });
});
