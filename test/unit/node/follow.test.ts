/** `registry.follow`, on a registry whose members and services the test controls. */

import { afterEach, describe, expect, it, vi } from 'vitest';

import { Followers } from '../../../src/node/follow.ts';
import { silentLogger } from '../../../src/node/logger.ts';
import type { ServiceInstance } from '../../../src/registry/api.ts';
import { FakeNode, turn } from '../../support/fakes/fake-node.ts';

afterEach(() => {
  vi.useRealTimers();
});

/** A registry with members a to h, so that one failure is no reason for a freeze. */
async function fixture() {
  const node = new FakeNode();
  const registry = await node.open();
  for (const name of 'abcdefgh') node.setMember(name, 'alive');
  const lines: string[] = [];
  const follower = (peer: ServiceInstance, signal: AbortSignal): void => {
    lines.push(`start ${peer.node}:${peer.port}`);
    signal.addEventListener('abort', () => lines.push(`abort ${peer.node}:${peer.port}`));
  };
  const heard = async (): Promise<string[]> => {
    await turn();
    return lines.splice(0);
  };
  return { node, registry, follower, heard };
}

describe('a registry that follows a service', () => {
  it('calls once for each instance of another process, present or new', async () => {
    const { node, registry, follower, heard } = await fixture();
    node.offer('a', 'log', { port: 1 });
    node.offer('c', 'web', { port: 3 });
    await registry.register('log', { port: 9 });
    const following = registry.follow('log', follower);
    expect(await heard()).toEqual(['start a:1']);
    node.offer('b', 'log', { port: 2 });
    await registry.register('log', { id: 'second', port: 10 });
    expect(await heard()).toEqual(['start b:2']);
    expect(following.peers.map(({ port }) => port)).toEqual([1, 2]);
  });

  it.each(['failed', 'left', undefined] as const)(
    'aborts when the member fails, leaves or is no longer listed (status: %s)',
    async (status) => {
      const { node, registry, follower, heard } = await fixture();
      node.offer('a', 'log', { port: 1 });
      registry.follow('log', follower);
      await heard();
      node.setMember('a', status);
      expect(await heard()).toEqual(['abort a:1']);
    },
  );

  it('keeps following an instance that is suspected, critical or draining, unless only healthy ones are asked for', async () => {
    const { node, registry, follower, heard } = await fixture();
    node.offer('a', 'log', { port: 1 });
    const all = registry.follow('log', follower);
    await heard();
    node.setMember('a', 'suspect');
    node.offer('a', 'log', { port: 1, checks: [{ name: 'x', status: 'critical' }] });
    node.offer('a', 'log', { port: 1, mode: 'draining' });
    expect(await heard()).toEqual([]);
    await all.stop();
    registry.follow('log', follower, { healthy: true });
    expect(await heard()).toEqual(['abort a:1']);
  });

  it('starts again when the instance moves, and when its member comes back', async () => {
    const { node, registry, follower, heard } = await fixture();
    node.offer('a', 'log', { port: 1 });
    registry.follow('log', follower);
    await heard();
    node.offer('a', 'log', { port: 2 });
    expect(await heard()).toEqual(['abort a:1', 'start a:2']);
    node.setMember('a', 'failed');
    node.setMember('a', 'alive');
    expect(await heard()).toEqual(['abort a:2', 'start a:2']);
  });

  it.each(['close', 'signal'])('ends by %s, and follows nobody afterwards', async (way) => {
    const { node, registry, follower, heard } = await fixture();
    const controller = new AbortController();
    node.offer('a', 'log', { port: 1 });
    registry.follow('log', follower, { signal: controller.signal });
    await heard();
    if (way === 'close') await registry.close();
    else controller.abort();
    node.offer('b', 'log', { port: 2 });
    expect(await heard()).toEqual(['abort a:1']);
  });

  it('refuses an invalid follower, and unknown options', async () => {
    const { registry, follower } = await fixture();
    expect(() => registry.follow('log', { join: follower } as never)).toThrow(/join and leave/);
    expect(() => registry.follow('log', follower, { helthy: true } as never)).toThrow(/healthy/);
  });
});

describe('a follower', () => {
  it('that throws is called again with back-off and the latest state, and is warned of at its third failure', async () => {
    vi.useFakeTimers();
    const warn = vi.fn<() => void>();
    const calls: { at: number; peer: string; signal: AbortSignal }[] = [];
    const fail = (peer: string, signal: AbortSignal): never => {
      calls.push({ at: Date.now(), peer, signal });
      throw new Error('refused');
    };
    const followers = new Followers(fail, {}, { ...silentLogger, warn });
    followers.present('a', 'here', 'old');
    await turn();
    followers.present('a', 'here', 'new');
    await vi.advanceTimersByTimeAsync(30_000);
    for (const [index, { at, peer }] of calls.slice(1).entries()) {
      const longestMs = Math.min(5_000, 100 * 2 ** index);
      const gapMs = at - (calls[index]?.at ?? NaN);
      expect(gapMs).toBeGreaterThanOrEqual(longestMs / 2 - 1);
      expect(gapMs).toBeLessThanOrEqual(longestMs);
      expect(peer).toBe('new');
    }
    expect(calls.length).toBeGreaterThan(8);
    expect(calls.every(({ signal }) => signal.aborted)).toBe(true);
    expect(warn.mock.calls).toMatchObject([[{ peer: 'a', failures: 3 }, /trying again/]]);
    followers.gone('a');
    expect(vi.getTimerCount()).toBe(0);
  });

  it('that throws because it was aborted is not called again', async () => {
    vi.useFakeTimers();
    const run = vi.fn<(peer: string, signal: AbortSignal) => unknown>(
      (_, signal) =>
        new Promise((_resolve, reject) => {
          signal.addEventListener('abort', () => reject(new Error('aborted')));
        }),
    );
    const followers = new Followers(run, {}, silentLogger);
    followers.present('a', 'here', 'a');
    await turn();
    followers.gone('a');
    await vi.advanceTimersByTimeAsync(10_000);
    expect(run).toHaveBeenCalledOnce();
  });

  it('with join and leave gets them in turn, also if join never ends and leave is slow', async () => {
    const lines: string[] = [];
    let endLeave = (): void => undefined;
    const handler = {
      lines,
      join(peer: string) {
        this.lines.push(`join ${peer}`);
        return new Promise(() => undefined);
      },
      async leave(peer: string) {
        await new Promise<void>((resolve) => (endLeave = resolve));
        this.lines.push(`leave ${peer}`);
      },
    };
    const followers = new Followers<string>(handler, {}, silentLogger);
    for (const place of ['one', 'two', 'three']) {
      followers.present('a', place, place);
      await turn();
    }
    expect(lines).toEqual(['join one']);
    endLeave();
    await turn();
    const stopped = followers.stop().then(() => lines.push('stopped'));
    await turn();
    endLeave();
    await stopped;
    expect(lines).toEqual(['join one', 'leave one', 'join three', 'leave three', 'stopped']);
  });
});
