// @module-tag io

import { expect, it } from 'vitest';

import { serverSide } from '../../../../src/backends/mirror/server-side.ts';
import { servers } from '../../../../src/backends/mirror/servers.ts';
import type { Registry } from '../../../../src/registry/api.ts';
import { FakeServer } from '../fake-backend.ts';
import { openOn } from './side-by-side.ts';

it.each([
  { scheme: 'consul', max: 1_536, readsMirrors: false },
  { scheme: 'etcd', max: 16_384, readsMirrors: true },
  { scheme: 'zookeeper', max: 16_384, readsMirrors: true },
])('a mirror holds $max copies in $scheme', async ({ scheme, max, readsMirrors }) => {
  const watched = new Set<string>();
  const writer = {
    register: async () => ({}),
    close: async () => undefined,
  } as unknown as Registry;
  await using side = await serverSide(
    async ({ services }) => {
      if (services === undefined) return openOn(new FakeServer(), 'reader');
      for (const service of services) watched.add(service);
      return writer;
    },
    undefined,
    servers[scheme],
  );
  await using offers = await side.offers('one', 15_000);
  await Promise.all(Array.from({ length: max }, () => offers.register({ service: 'web' })));
  await expect(offers.register({ service: 'web' })).rejects.toThrow(`at most ${max} copies`);
  expect(offers.writesMax).toBe(scheme === 'zookeeper' ? 256 : undefined);
  // The short TTL of the mirrors' own entries would triple the renewals.
  expect(watched.has('folkmoot-mirror')).toBe(readsMirrors);
});
