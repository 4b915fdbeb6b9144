/** Distance, a tunnel and a proxy are not faults, and hide no fault. */
// @module-tag long

import * as fc from 'fast-check';
import { expect, it } from 'vitest';

import { cases } from '../../support/runner/cases.ts';
import { lan, networks } from '../../support/simulation/networks.ts';
import { size } from '../../support/runner/night.ts';
import { libraries } from './callers.ts';
import { startFleet } from './networked-fleet.ts';
import type { Scenario } from './networked-fleet.ts';

const scenarios: fc.Arbitrary<Scenario> = fc.record({
  seed: fc.noShrink(fc.nat(0xffff)),
  network: networks,
  library: fc.constantFrom(...libraries),
});

const farthest = { ...lan, regions: 6, roundTripMs: 300 };
const examples = [farthest, { ...farthest, hasTunnel: true, isProxied: true }].map(
  (network): [Scenario] => [{ seed: 1, network, library: 'undici' }],
);

const onAnyNetwork = (holds: (scenario: Scenario) => Promise<void>): Promise<void> =>
  fc.assert(fc.property(scenarios, holds), {
    numRuns: examples.length + cases(size({ ci: 2, night: 8 })),
    examples,
  });

it('on any healthy network, no key moves, no request is sent twice, and no member is suspected', () =>
  onAnyNetwork(async (scenario) => {
    const { cluster, seen, send, ownerOf } = await startFleet(scenario);
    const keys = Array.from({ length: 60 }, (_, index) => `user-${index}`);
    const owners = keys.map(ownerOf);
    const servers = await cluster.call('caller', async () => {
      const calls = [];
      for (const key of keys) {
        calls.push(
          send(Math.random() < 0.5 ? 'GET' : 'POST', key, Math.random() < 0.2 ? 1_000 : 10),
        );
        await new Promise((resolve) => void setTimeout(resolve, 200 * Math.random()));
      }
      return Promise.all(calls);
    });
    expect(servers).toEqual(owners);
    expect(seen.requests).toHaveLength(keys.length);
    expect(seen.accusations).toEqual([]);
  }));

it('on any healthy network, a burst of events reaches every member', () =>
  onAnyNetwork(async (scenario) => {
    const { cluster, seen } = await startFleet(scenario);
    const payloads = Array.from({ length: 60 }, (_, index) => Buffer.alloc(100 + index));
    await cluster.call('a', (_, node) =>
      Promise.all(payloads.map((payload) => node.emit('cache', payload, { coalesce: false }))),
    );
    await cluster.run(5_000);
    expect(seen.events).toBe(payloads.length * cluster.names.length);
  }));

it('a firewall that briefly rejects connections makes no member suspect, and moves no running request', () =>
  onAnyNetwork(async (scenario) => {
    const { cluster, seen, send, ownerOf } = await startFleet(scenario);
    const { read } = await cluster.call('caller', () => ({ read: send('GET', 'key', 30_000) }));
    await cluster.run(1_000);
    for (const names of [['caller'], cluster.names]) {
      cluster.faults.reject(names, 500 + (scenario.seed % 2_000));
      await cluster.run(14_000);
    }
    expect(seen.accusations).toEqual([]);
    expect(await cluster.until(read)).toBe(ownerOf('key'));
    expect(seen.requests).toHaveLength(1);
  }));

it('keys stay with their owners after a firewall has briefly rejected connections', () =>
  onAnyNetwork(async (scenario) => {
    const { cluster, send, ownerOf } = await startFleet(scenario);
    cluster.faults.reject(['caller'], 1_000);
    expect(await cluster.call('caller', () => send('POST', 'key', 0))).toBe('ECONNREFUSED');
    await cluster.run(3_000);
    for (const key of ['key', 'one', 'two', 'three', 'four']) {
      expect(await cluster.call('caller', () => send('POST', key, 0))).toBe(ownerOf(key));
    }
  }));

it('when a machine vanishes, a read moves, new writes avoid it, and a running write ends', () =>
  onAnyNetwork(async (scenario) => {
    const trustIcmp = scenario.network.isProxied;
    const { cluster, seen, send, ownerOf } = await startFleet(scenario, { trustIcmp });
    const owner = ownerOf('key');
    const calls = await cluster.call('caller', () => ({
      read: send('GET', 'key', 500),
      write: send('POST', 'key', 500),
    }));
    await cluster.until(() => seen.requests.length === 2);
    cluster.crash(owner, { host: true });
    const withinMs = 800 + 8 * scenario.network.roundTripMs;
    const next = await cluster.until(calls.read, { withinMs, what: 'the moved read' });
    expect(cluster.names).toContain(next);
    expect(await cluster.call('caller', () => send('POST', 'key', 0), { withinMs })).toBe(next);
    expect(await cluster.until(calls.write, { withinMs: 15_000 })).toBe('ERR_INSTANCE_LOST');
  }));

it('when only the node dies, its server finishes the running requests', () =>
  onAnyNetwork(async (scenario) => {
    const { cluster, seen, send, ownerOf } = await startFleet(scenario, {
      silenceMs: 250,
      trustIcmp: true,
    });
    const owner = ownerOf('key');
    const calls = await cluster.call('caller', () => [
      send('GET', 'key', 40_000),
      send('POST', 'key', 40_000),
    ]);
    await cluster.run(1_000 + (scenario.seed % 3_000));
    await cluster.call(owner, (_, node) => node.shutdown());
    expect(await cluster.until(Promise.all(calls))).toEqual([owner, owner]);
    expect(seen.accusations).toContain(`caller: ${owner} failed`);
    expect(seen.requests).toHaveLength(2);
  }));

it.each(libraries)(
  'behind a proxy without ICMP, a running write succeeds although its server’s node stops (%s)',
  async (library) => {
    const network = { ...lan, isProxied: true };
    const { cluster, send, ownerOf } = await startFleet({ seed: 1, network, library });
    const owner = ownerOf('key');
    const { write } = await cluster.call('caller', () => ({ write: send('POST', 'key', 40_000) }));
    await cluster.run(1_000);
    cluster.faults.partition(['caller'], [owner], { protocol: 'udp' });
    await cluster.call(owner, (_, node) => node.shutdown());
    expect(await cluster.until(write)).toBe(owner);
  },
);

it.each(libraries)(
  'behind a proxy, a running read moves to another instance when its machine vanishes (%s)',
  async (library) => {
    const network = { ...lan, isProxied: true };
    const { cluster, seen, send, ownerOf } = await startFleet({ seed: 1, network, library });
    const { read } = await cluster.call('caller', () => ({ read: send('GET', 'key', 500) }));
    await cluster.until(() => seen.requests.length === 1);
    cluster.crash(ownerOf('key'), { host: true });
    expect(cluster.names).toContain(await cluster.until(read, { withinMs: 800 }));
  },
);

it.each(libraries)(
  'behind a proxy without ICMP, a running read succeeds although its server’s node stops and its retry fails (%s)',
  async (library) => {
    const network = { ...lan, isProxied: true };
    const { cluster, send, ownerOf } = await startFleet({ seed: 1, network, library });
    const owner = ownerOf('key');
    const { read } = await cluster.call('caller', () => ({ read: send('GET', 'key', 20_000) }));
    await cluster.run(500);
    let copies = 0;
    for (const { server } of cluster.apps.values()) {
      server.removeAllListeners('request').on('request', ({ socket }) => {
        copies += 1;
        socket.destroy();
      });
    }
    cluster.faults.partition(['caller'], [owner], { protocol: 'udp' });
    await cluster.call(owner, (_, node) => node.shutdown());
    expect(await cluster.until(read)).toBe(owner);
    expect(copies).toBe(2);
  },
);

it('if no instance can be reached for 10 s, a node:http request waits and then succeeds', async () => {
  const { cluster, send } = await startFleet({ seed: 1, network: lan, library: 'node:http' });
  cluster.faults.partition(['caller'], ['a', 'b', 'c', 'd'], { protocol: 'tcp' });
  const { write } = await cluster.call('caller', () => ({ write: send('POST', 'key', 0) }));
  await cluster.run(10_000);
  cluster.faults.heal();
  expect(cluster.names).toContain(await cluster.until(write));
});

it('a graceful stop loses no write, and is not taken for a failure', () =>
  onAnyNetwork(async (scenario) => {
    const { cluster, seen, send, ownerOf } = await startFleet(scenario);
    await cluster.call('caller', () => send('POST', 'key', 0));
    await cluster.run(1_000);
    // The write leaves just before the news of the drain arrives.
    const { write } = await cluster.call('caller', () => ({
      write: new Promise((resolve) => {
        setTimeout(() => resolve(send('POST', 'key', 0)), 0.45 * scenario.network.roundTripMs);
      }),
    }));
    await cluster.stop(ownerOf('key'));
    expect(cluster.names).toContain(await cluster.until(write));
    await cluster.run(10_000);
    expect(seen.accusations).toEqual([]);
  }));

it('a write to a vanished machine ends soon after its member fails, even if an earlier probe reached it', async () => {
  const { cluster, send, ownerOf } = await startFleet({ seed: 1, network: lan, library: 'undici' });
  const owner = ownerOf('key');
  // Without UDP, the first ack is late, so the client probes the machine while its node still runs.
  cluster.faults.partition(['caller'], [owner], { protocol: 'udp' });
  const { write } = await cluster.call('caller', () => ({ write: send('POST', 'key', 60_000) }));
  await cluster.run(1_000);
  cluster.crash(owner, { host: true });
  await cluster.until(() => cluster.node('caller').members.get(owner)?.status === 'failed');
  expect(await cluster.until(write, { withinMs: 2_100 })).toBe('ERR_INSTANCE_LOST');
});
