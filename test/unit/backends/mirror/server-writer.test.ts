import { expect, it } from 'vitest';

import { ServerWriter } from '../../../../src/backends/mirror/server-writer.ts';
import type { ServerRegistry } from '../../../../src/backends/server-registry.ts';
import type { ServiceInput } from '../../../../src/registry/api.ts';

/** A target whose registries only count their services. */
async function target(copiesMax = 16_384) {
  const fixture = { now: 0, isDown: false, attempts: 0 };
  const registries: { name: string; ttlMs: number; size: number; isOpen: boolean }[] = [];
  const connect = async (options: { name: string; ttlMs: number }): Promise<ServerRegistry> => {
    fixture.attempts += 1;
    if (fixture.isDown) throw new Error('no connection');
    const own = { ...options, size: 0, isOpen: true };
    registries.push(own);
    const register = async ({ service }: ServiceInput) => {
      if (service === 'refused') throw new Error('refused');
      own.size += 1;
      return { deregister: async () => void (own.size -= 1) };
    };
    const close = async () => void (own.isOpen = false);
    return { register, close, setRenewalPolicy: () => undefined } as unknown as ServerRegistry;
  };
  const times = { ttlMs: 15_000, renewMs: 1_667, renewMsEach: 0 };
  const options = { name: 'm', ...times, copiesMax, connect, now: () => fixture.now };
  const writer = await ServerWriter.open(options);
  const register = (length: number) =>
    Promise.all(Array.from({ length }, () => writer.register({ service: 'web' })));
  return { fixture, registries, writer, register };
}

it('a mirror opens a registry with a longer TTL for each 1,024 copies, and closes all', async () => {
  const { registries, writer, register } = await target();
  await register(1_024);
  await register(1_025);
  await writer[Symbol.asyncDispose]();
  expect(registries).toEqual([
    { name: 'm', ttlMs: 15_000, size: 1_024, isOpen: false },
    { name: 'm-2', ttlMs: 22_500, size: 1_024, isOpen: false },
    { name: 'm-3', ttlMs: 30_000, size: 1, isOpen: false },
  ]);
});

it('past its limit, a mirror advises -service, and reuses the room of removed and refused copies', async () => {
  const { registries, writer, register } = await target(1_100);
  await expect(writer.register({ service: 'refused' })).rejects.toThrow('refused');
  const [first] = await register(1_100);
  await expect(register(1)).rejects.toThrow(/at most 1100 copies.* several mirrors with -service/);
  await first?.deregister();
  await register(1);
  expect(registries.map(({ size }) => size)).toEqual([1_024, 76]);
});

it('a mirror that cannot open a further registry tries again after a pause, and can still close', async () => {
  const { fixture, registries, writer, register } = await target();
  await register(1_024);
  fixture.isDown = true;
  for (const now of [0, 9_999, 10_000]) {
    fixture.now = now;
    await expect(register(1)).rejects.toThrow('no connection');
  }
  expect(fixture.attempts).toBe(3);
  Object.assign(fixture, { isDown: false, now: 20_000 });
  await register(1_024);
  fixture.isDown = true;
  await expect(register(1)).rejects.toThrow('no connection');
  await writer[Symbol.asyncDispose]();
  expect(registries).toMatchObject([
    { name: 'm', size: 1_024, isOpen: false },
    { name: 'm-2', size: 1_024, isOpen: false },
  ]);
});
