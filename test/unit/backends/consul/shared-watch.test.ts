/** What a reader of named services asks Consul, and what it concludes from the indexes. */

import { setImmediate as turn } from 'node:timers/promises';

import { describe, expect, it, onTestFinished, vi } from 'vitest';

import type { Sink } from '../../../../src/backends/backend.ts';
import type {
  ConsulResponse,
  ConsulClient,
  ConsulRequest,
} from '../../../../src/backends/consul/consul-client.ts';
import { ServiceWatches } from '../../../../src/backends/consul/service-watches.ts';
import { refreshLimit } from '../../../../src/backends/consul/shared-watch.ts';

const tokenMs = 1_000 / refreshLimit.perSecond;
const tokensMax = refreshLimit.burst;

/** Follows `s0`, `s1` and so on. Plain reads get an empty list with index 100. The test answers blocking ones. */
async function follow(count: number) {
  const blocked = new Map<string, (answer: ConsulResponse) => void>();
  const reads: string[] = [];
  const ticks: (() => void)[] = [];
  let now = 0;
  const send = async ({ path, query }: ConsulRequest): Promise<ConsulResponse> => {
    if (query?.['index'] !== undefined) {
      return new Promise((resolve) => blocked.set(path.join('/'), resolve));
    }
    if (path[1] === 'service') reads.push(path[2] ?? '');
    return { status: 200, index: 100, text: '[]' };
  };
  const [restarted, failed, ignore] = [vi.fn<() => void>(), vi.fn<() => void>(), () => undefined];
  const sink = { restarted, current: ignore, service: ignore, services: ignore, warn: ignore };
  onTestFinished(() => expect(failed).not.toHaveBeenCalled());
  const client = { send, isRateLimited: false };
  new ServiceWatches({
    client: client as unknown as ConsulClient,
    sink: sink as unknown as Sink,
    signal: new AbortController().signal,
    datacenter: undefined,
    services: Array.from({ length: count }, (_, index) => `s${index}`),
    ttlMs: 15_000,
    connectionsMax: 8,
    now: () => now,
    pause: (ms) => new Promise((resolve) => ms === tokenMs && ticks.push(resolve)),
    failed,
  }).start();
  await turn();
  reads.length = 0;
  return {
    client,
    reads,
    ticks,
    restarted,
    answer: async (path: string, index: number, list: readonly object[] = []) => {
      blocked.get(path)!({ status: 200, index, text: JSON.stringify(list) });
      await turn();
    },
    /** Lets the time for so many tokens pass. */
    tick: async (tokens: number) => {
      for (let at = 0; at < tokens; at += 1) {
        now += tokenMs;
        for (const resolve of ticks.splice(0)) resolve();
        await turn();
      }
    },
  };
}

describe('a falling index of Consul', () => {
  const instance = {
    Node: { Node: 'n', Address: '10.0.0.1' },
    Service: { ID: 'a', Service: 's0', Address: '', Port: 80, ModifyIndex: 1 },
  };

  it('does not count as a restored snapshot while the instances of the service stay the same', async () => {
    const { answer, restarted } = await follow(2);
    for (let round = 0; round < 2; round += 1) await answer('health/service/s0', 7);
    expect(restarted).not.toHaveBeenCalled();
  });

  it('counts as a restored snapshot if an instance vanishes at the same time', async () => {
    const { answer, restarted } = await follow(2);
    await answer('health/service/s0', 101, [instance]);
    await answer('health/service/s0', 7);
    expect(restarted).toHaveBeenCalledOnce();
  });

  it.each(['catalog/services', 'catalog/nodes'])(
    'is a restore at %s, whose answer is always empty',
    async (path) => {
      const { answer, restarted } = await follow(9);
      await answer(path, 7);
      expect(restarted).toHaveBeenCalledOnce();
    },
  );
});

describe('after a registration, a reader of many names', () => {
  it('reads 100 services without a pause, and can do so again after a rest', async () => {
    const { answer, reads, tick } = await follow(100);
    for (const index of [101, 102, 103]) {
      await answer('catalog/services', index);
      expect(new Set(reads.splice(0)).size).toBe(100);
      await tick(100);
      expect(reads).toEqual([]);
    }
  });

  it('keeps its rate limit, and yet reaches every service', async () => {
    const { answer, reads, tick, ticks } = await follow(tokensMax + 10);
    for (const index of [101, 102, 103]) await answer('catalog/services', index);
    expect(reads).toHaveLength(tokensMax);
    expect(ticks).toHaveLength(1);
    await tick(10);
    expect([reads.length, new Set(reads).size]).toEqual([tokensMax + 10, tokensMax + 10]);
  });

  it('makes no bursts for as long as the agent has a rate limit', async () => {
    const { answer, client, reads, tick } = await follow(100);
    client.isRateLimited = true;
    for (const index of [101, 102]) {
      await answer('catalog/services', index);
      await tick(9);
      expect(reads).toHaveLength(10);
      await tick(90 + tokensMax);
      expect(new Set(reads.splice(0)).size).toBe(100);
    }
    client.isRateLimited = false;
    await answer('catalog/services', 103);
    expect(reads).toHaveLength(100);
  });

  it('reads the service of a changed check in spite of that limit', async () => {
    const { answer, reads } = await follow(tokensMax + 10);
    await answer('catalog/services', 101);
    const check = { Node: 'n', CheckID: 'up', ServiceName: 's5', Status: 'critical' };
    await answer('health/state/any', 102, [check]);
    expect(reads.slice(tokensMax)).toEqual(['s5']);
  });
});
