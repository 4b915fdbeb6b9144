/** When a registry says that it has the services of its cluster. */

import { describe, expect, it, vi } from 'vitest';

import { FolkmootError } from '../../../../src/model/error.ts';
import { internalsOf } from '../../../../src/node/internals.ts';
import { FakeNode, turn } from '../../../support/fakes/fake-node.ts';

/** A node beside `a`, of which the engine has two changes that the main thread has not got yet. */
function behind(): FakeNode {
  const node = new FakeNode();
  node.setMember('a', 'alive');
  node.caughtUp = async () => [{ owner: 'a', epoch: 1, version: 2 }];
  return node;
}

describe('a registry', () => {
  it('is ready at once where no other member has one', async () => {
    const node = new FakeNode();
    node.epochs.set('go-agent', 0);
    node.setMember('go-agent', 'alive');
    expect((await node.open()).isReady).toBe(true);
  });

  it('is ready when its node is, and all that the engine knew then can be resolved', async () => {
    const node = behind();
    const release = internalsOf(node).readiness.hold();
    const registry = await node.open();
    node.offer('a', 'first');
    release();
    await turn();
    expect(registry.isReady).toBe(false);
    const services = registry.ready().then(() => [...registry.services.keys()]);
    node.offer('a', 'second');
    expect([await services, registry.isReady]).toEqual([['first', 'second'], true]);
  });

  it('does not wait for the services of a member that has gone meanwhile', async () => {
    const node = behind();
    const registry = await node.open();
    await turn();
    node.setMember('a', 'left');
    await registry.ready();
    expect(registry.isReady).toBe(true);
  });

  it('asks again if the thread of the engine is lost meanwhile', async () => {
    const node = behind();
    node.caughtUp = () => {
      node.caughtUp = async () => [];
      return Promise.reject(new FolkmootError('ERR_WORKER', 'lost', {}));
    };
    const registry = await node.open();
    await registry.ready();
    expect(registry.isReady).toBe(true);
  });

  it('ends the wait at the signal, and when the node is shut down', async () => {
    const node = behind();
    const registry = await node.open();
    const giveUp = new AbortController();
    const [aborted, ended] = [registry.ready({ signal: giveUp.signal }), registry.ready()];
    await turn();
    giveUp.abort('enough');
    await expect(aborted).rejects.toBe('enough');
    node.shutdown();
    await expect(ended).rejects.toMatchObject({ code: 'ERR_STATE' });
  });
});

it('the wait for a large catalogue looks only at the members whose services arrive', async () => {
  const node = new FakeNode();
  const owners = Array.from({ length: 200 }, (_, index) => `n${index}`);
  for (const owner of owners) node.setMember(owner, 'alive');
  node.caughtUp = async () => owners.map((owner) => ({ owner, epoch: 1, version: 1 }));
  const registry = await node.open();
  await turn();
  const lookUps = vi.spyOn(node.members, 'get');
  for (const owner of owners) node.offer(owner, 'web');
  await registry.ready();
  expect(lookUps.mock.calls.length).toBeLessThan(5 * owners.length);
});
