// @module-tag io

import { expect, it } from 'vitest';

import { serverAdapter } from '../../../../src/backends/mirror/server-adapter.ts';
import { servers } from '../../../../src/backends/mirror/servers.ts';
import { openServerRegistry } from '../../../../src/backends/server-registry.ts';
import type { RenewalPolicy } from '../../../../src/backends/session/renewal-policy.ts';
import { resolveServerOptions } from '../../../../src/backends/settings/server-options.ts';
import type { Registry } from '../../../../src/registry/api.ts';
import { FakeClock } from '../../../support/fakes/fake-clock.ts';
import { FakeServer } from '../../../support/fakes/fake-backend.ts';
import { pass, pauseOn } from '../pass-time.ts';
import { openOn } from '../../../support/fakes/side-by-side.ts';

it.each([
  { scheme: 'consul', max: 1_536, renewMs: 7_680 },
  { scheme: 'etcd', max: 16_384, renewMs: 1_667 },
  { scheme: 'zookeeper', max: 16_384, renewMs: 1_667 },
])('a mirror holds $max copies in $scheme', async ({ scheme, max, renewMs }) => {
  let renewalPolicy: RenewalPolicy | undefined;
  const registry = {
    register: async () => ({}),
    setRenewalPolicy: (given: RenewalPolicy) => (renewalPolicy ??= given),
    close: async () => undefined,
  } as unknown as Registry;
  await using adapter = await serverAdapter(
    async ({ services }) =>
      services === undefined ? openOn(new FakeServer(), 'reader') : registry,
    undefined,
    servers[scheme],
  );
  await using writer = await adapter.openWriter('one', 15_000, 1_667);
  const register = (length: number) =>
    Promise.all(Array.from({ length }, () => writer.register({ service: 'web' })));
  await register(300);
  expect(renewalPolicy?.renewMs()).toBe(1_667);
  await register(max - 300);
  await expect(register(1)).rejects.toThrow(`at most ${max} copies`);
  expect(writer.writesMax).toBe(scheme === 'zookeeper' ? 256 : undefined);
  expect(renewalPolicy?.renewMs()).toBe(renewMs);
});

it('a mirror renews its copies at the given pace, and restores lost ones only until it hands them over', async () => {
  const server = new FakeServer();
  const clock = new FakeClock();
  const tools = { clock, random: () => 0, pause: pauseOn(clock) };
  await using adapter = await serverAdapter((more) =>
    openServerRegistry(server.connect(), resolveServerOptions({ logger: false, ...more }), tools),
  );
  await using writer = await adapter.openWriter('one', 15_000, 1_000);
  await writer.register({ service: 'web', port: 80 });
  // The first interval has begun before the mirror could shorten it.
  await pass(clock, 5_000);
  server.delete('one/web');
  await pass(clock, 1_500);
  expect(server.entries.has('one/web')).toBe(true);
  writer.beginHandOver();
  server.delete('one/web');
  await pass(clock, 15_000);
  expect(server.entries.has('one/web')).toBe(false);
});
