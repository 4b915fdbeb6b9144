/** A source that lists thousands of seeds. */

import { expect, it, vi } from 'vitest';

import type { ResolvedTarget } from '../../../../src/node/joining/address-resolver.ts';
import { silentLogger } from '../../../../src/node/logger.ts';
import { addressesPerSliceMax, sourceFinder } from '../../../../src/node/seeding/seed-finder.ts';
import { SeedRecord, seedsShownMax } from '../../../../src/node/seeding/seed-record.ts';

const ips = Array.from({ length: 3_000 }, (_, at) => `127.1.${at >> 8}.${at & 255}`);

it('a long list of seeds is read in slices, between which the event loop runs', async () => {
  const none = (): Promise<never[]> => Promise.resolve([]);
  const finder = sourceFinder(
    { name: 'exec', isDynamic: true, lookUp: () => Promise.resolve(ips) },
    {
      seeker: { name: 'a', address: { ip: '127.0.0.1', port: 1 } },
      portDefault: 7946,
      openResolver: () => ({ ips: none, srv: none }),
      liveAddresses: () => new Set(),
    },
  );
  const found: string[] = [];
  let hasTurned = true;
  for await (const { targets } of finder.find(new AbortController().signal)) {
    expect([hasTurned, targets.length <= addressesPerSliceMax]).toEqual([true, true]);
    found.push(...targets.map(({ target }) => target.ip));
    hasTurned = false;
    setImmediate(() => (hasTurned = true));
  }
  expect(found.toSorted()).toEqual(ips.toSorted());
});

it('a long list of seeds has only its first failures of each kind logged, and all of them remembered', () => {
  const log = { ...silentLogger, info: vi.fn<() => void>(), warn: vi.fn<() => void>() };
  const record = new SeedRecord('exec', log);
  const fail = (ip: string, reason: 'refused' | 'name-taken'): void => {
    const seed: ResolvedTarget = { address: ip, target: { ip, port: 1 } };
    record.failed(seed, { address: ip, dialled: seed.target, reason, text: reason, remedy: '' });
  };
  for (const ip of ips) fail(ip, 'refused');
  fail('127.1.0.0', 'name-taken');
  expect([log.info.mock.calls.length, log.warn.mock.calls.length]).toEqual([seedsShownMax, 1]);
  expect(record.isRefused).toBe(true);
  record.forget((address) => address === '127.1.0.0:1');
  expect([record.isRefused, record.hasFailed('refused')]).toEqual([false, true]);
});
