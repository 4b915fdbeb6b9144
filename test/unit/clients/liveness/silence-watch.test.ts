/** When a silent request makes its client ping the instance's node, and when the request is ended. */
// @module-tag io

import { once } from 'node:events';
import { connect, Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { InFlight } from '../../../../src/clients/liveness/in-flight.ts';
import { SilenceWatch } from '../../../../src/clients/liveness/silence-watch.ts';
import type { ServiceInstance } from '../../../../src/registry/api.ts';
import { FakeRegistry, instanceAt } from '../../../support/fakes/fake-registry.ts';
import { freePort } from '../../../support/machine/ports.ts';
import { waitFor } from '../../../support/results/wait-for.ts';

const instance = instanceAt({ port: 1, node: 'a' });
const failed = { ...instance, nodeStatus: 'failed' } as const;

class Asked extends InFlight {
  received = 0;
  sent = 0;
  unreachables = 0;
  readonly errors: string[] = [];

  unreachable(): void {
    this.unreachables += 1;
  }

  lost(error: Error): void {
    this.errors.push(error.message);
  }
}

describe('a request under way', () => {
  const registry = new FakeRegistry();
  let watch: SilenceWatch;
  let asked: Asked;

  beforeEach(() => {
    vi.useFakeTimers();
    registry.set([instance]);
    watch = new SilenceWatch(registry.asRegistry(), { silenceMs: 1_000, trustIcmp: false }, () =>
      Date.now(),
    );
    asked = new Asked(instance);
    watch.add(asked);
  });

  afterEach(() => {
    watch.close();
    vi.useRealTimers();
  });

  const pass = (seconds: number, instances: readonly ServiceInstance[]): number => {
    registry.set(instances);
    vi.advanceTimersByTime(seconds * 1_000);
    return asked.errors.length;
  };

  it('has no time limit while the node is alive, or its failure is uncertain', () => {
    expect(pass(600, [instance])).toBe(0);
    expect(pass(600, [{ ...failed, isStale: true }])).toBe(0);
  });

  it('is ended after two checks without any data, once the node has failed', () => {
    expect(pass(1, [failed])).toBe(0);
    expect(pass(1, [failed])).toBe(1);
    expect(asked.errors[0]).toContain('log at 127.0.0.1:1 is lost: its node a has failed');
    expect(pass(60, [failed])).toBe(1);
  });

  it('continues as long as data moves, and restarts its timeout when the node is back', () => {
    for (let at = 0; at < 10; at += 1) {
      asked[at % 2 === 0 ? 'received' : 'sent'] += 1;
      expect(pass(1, [failed])).toBe(0);
    }
    expect(pass(1, [instance])).toBe(0);
    expect(pass(1, [failed])).toBe(0);
    // Reaped, or forced to leave: it is no better for that.
    expect(pass(1, [])).toBe(1);
  });

  it('is ended if the node is back as a new process at another address', () => {
    expect(pass(2, [{ ...instance, port: 2, epoch: instance.epoch + 1 }])).toBe(1);
  });

  it('is allowed to finish if its instance was deregistered', () => {
    expect(pass(600, [])).toBe(0);
    expect(pass(600, [{ ...instance, port: 2 }])).toBe(0);
  });

  it('leaves no timer after the last request', () => {
    watch.delete(asked);
    expect(vi.getTimerCount()).toBe(1);
    vi.advanceTimersByTime(1_000);
    expect(vi.getTimerCount()).toBe(0);
  });
});

describe('the node of a silent instance', () => {
  let watch: SilenceWatch;
  let pingedAt: number[];
  let isGone: boolean;
  let roundTripMs: number;

  beforeEach(() => {
    vi.useFakeTimers({ now: 0 });
    [pingedAt, isGone, roundTripMs] = [[], false, 0];
    const registry = new FakeRegistry();
    registry.set([instance]);
    registry.reachability = {
      quietMs: 150,
      isSilent: async () => {
        pingedAt.push(Date.now());
        const ms = isGone ? 350 : roundTripMs;
        if (ms > 0) await new Promise((resolve) => void setTimeout(resolve, ms));
        return isGone;
      },
    };
    watch = new SilenceWatch(registry.asRegistry(), { silenceMs: 1_000, trustIcmp: false }, () =>
      Date.now(),
    );
  });

  afterEach(() => {
    watch.close();
    vi.useRealTimers();
  });

  const begin = (): Asked => {
    const asked = new Asked(instance);
    watch.add(asked);
    return asked;
  };
  const answerAfter = async (ms: number): Promise<void> => {
    const asked = begin();
    await vi.advanceTimersByTimeAsync(ms);
    asked.received += 1;
    watch.delete(asked);
  };

  it('is pinged a few times, however many requests wait for a handler that takes 10 s', async () => {
    const all = Array.from({ length: 1_000 }, begin);
    await vi.advanceTimersByTimeAsync(10_000);
    expect(pingedAt).toEqual([225, 375, 675, 1_275, 2_475, 4_875, 9_675]);
    expect(all.filter(({ unreachables, errors }) => unreachables + errors.length > 0)).toEqual([]);
    expect(watch.isAvoided(instance)).toBe(false);
  });

  it('is not pinged while it answers other requests, or sends a long download', async () => {
    const download = begin();
    for (let count = 0; count < 100; count += 1) await answerAfter(50);
    for (let count = 0; count < 100; count += 1) {
      download.received += 1;
      await vi.advanceTimersByTimeAsync(100);
    }
    expect(pingedAt).toEqual([]);
  });

  it('is not pinged for a latency that has become usual, and is pinged early again after a fast response', async () => {
    await answerAfter(600);
    pingedAt.length = 0;
    for (let count = 0; count < 20; count += 1) await answerAfter(600);
    await answerAfter(1);
    expect(pingedAt).toEqual([]);
    await answerAfter(250);
    expect(pingedAt).toHaveLength(1);
  });

  it('is avoided when its ack is late, reported when the ping times out, and used again after an ack', async () => {
    isGone = true;
    const asked = begin();
    await vi.advanceTimersByTimeAsync(299);
    expect(watch.isAvoided(instance)).toBe(false);
    await vi.advanceTimersByTimeAsync(1);
    expect([watch.isAvoided(instance), asked.unreachables]).toEqual([true, 0]);
    await vi.advanceTimersByTimeAsync(300);
    expect(asked.unreachables).toBe(1);
    watch.delete(asked);
    await vi.advanceTimersByTimeAsync(3_000);
    expect(watch.isAvoided(instance)).toBe(true);
    isGone = false;
    await vi.advanceTimersByTimeAsync(350);
    expect([watch.isAvoided(instance), asked.errors]).toEqual([false, []]);
  });

  it('keeps its keys while its ack is only late, and loses them when the ping times out', async () => {
    isGone = true;
    begin();
    await vi.advanceTimersByTimeAsync(500);
    expect([watch.isAvoided(instance), watch.isAvoided(instance, true)]).toEqual([true, false]);
    await vi.advanceTimersByTimeAsync(200);
    expect(watch.isAvoided(instance, true)).toBe(true);
  });

  it('is not avoided for an ack that takes as long as the last one', async () => {
    roundTripMs = 280;
    begin();
    await vi.advanceTimersByTimeAsync(600);
    while (pingedAt.length < 5) {
      await vi.advanceTimersByTimeAsync(25);
      expect(watch.isAvoided(instance)).toBe(false);
    }
  });

  it('is used again as soon as data arrives, even if pings remain unanswered', async () => {
    isGone = true;
    const other = begin();
    await answerAfter(400);
    expect(watch.isAvoided(instance)).toBe(false);
    await vi.advanceTimersByTimeAsync(200);
    expect([watch.isAvoided(instance), other.unreachables]).toEqual([false, 0]);
  });
});

it('a client does not move a request while the machine of a silent node refuses the gossip port', async () => {
  const fake = new FakeRegistry();
  fake.set([instance]);
  let pings = 0;
  const isSilent = async () => {
    // A further ping can begin before the watch is closed, and its wait would outlive the test.
    if (pings >= 5) return false;
    await waitFor(() => watch.isAvoided(instance));
    // Like a real ping, this takes longer than a refusal that was asked for earlier.
    await once(connect(address.port, address.ip), 'error');
    await nextTurn();
    return (pings += 1) < 5;
  };
  const address = { ip: '127.0.0.1', port: await freePort('127.0.0.1') };
  const registry = { ...fake.asRegistry(), gossipAddressOf: () => address };
  const reachability = { quietMs: 10, isSilent };
  const watch = new SilenceWatch(
    { ...registry, reachability },
    { silenceMs: 1_000, trustIcmp: false },
    () => Date.now(),
  );
  const asked = new Asked(instance);
  watch.add(asked);
  await waitFor(() => pings >= 5);
  watch.close();
  expect([asked.unreachables, asked.errors]).toEqual([0, []]);
});

it('a client does not end a request while the client has no descriptor for a probe', async () => {
  vi.useFakeTimers();
  let code = 'EMFILE';
  const dial = vi.spyOn(Socket.prototype, 'connect').mockImplementation(function (this: Socket) {
    return this.destroy(Object.assign(new Error(code), { code }));
  });
  const fake = new FakeRegistry();
  fake.set([failed]);
  const registry = { ...fake.asRegistry(), gossipAddressOf: () => ({ ip: '127.0.0.1', port: 1 }) };
  const watch = new SilenceWatch(registry, { silenceMs: 1_000, trustIcmp: false }, () =>
    Date.now(),
  );
  onTestFinished(() => {
    watch.close();
    dial.mockRestore();
    vi.useRealTimers();
  });
  const asked = new Asked(instance);
  watch.add(asked);
  await vi.advanceTimersByTimeAsync(30_000);
  expect(asked.errors).toEqual([]);
  code = 'EHOSTUNREACH';
  await vi.advanceTimersByTimeAsync(3_000);
  expect(asked.errors).toHaveLength(1);
});
