/** A disk of examples/partitioned-log keeps its note: when it is full, and when it loses power. */

import { expect, it } from 'vitest';

import { folder, SimulatedDisk } from '../../support/example-logs/simulated-disk.ts';

const url = new URL('../../../examples/partitioned-log/store.mjs', import.meta.url);
const { Store } = (await import(url.href)) as {
  Store: new (
    folder: string,
    fs: object,
  ) => {
    saveNote(text: string): Promise<void>;
    list(): Promise<{ note: string }>;
    fileOf(partition: number): { append(bytes: Buffer): Promise<void>; create(): Promise<void> };
  };
};

it('starts with no note that a power cut could take back', async () => {
  const disk = new SimulatedDisk(() => {});
  const fs = disk.mount() as { rename(from: string, to: string): Promise<void> };
  const rename = async (from: string, to: string) => {
    await fs.rename(from, to);
    throw new Error('the process has ended');
  };
  await expect(new Store(folder, { ...fs, rename }).saveNote('vote')).rejects.toThrow('ended');
  expect((await new Store(folder, fs).list()).note).toBe('vote');
  disk.cutPower();
  expect((await new Store(folder, fs).list()).note).toBe('vote');
});

it('saves a growing note again and again, and no record takes its space meanwhile', async () => {
  const disk = new SimulatedDisk(() => {});
  const store = new Store(folder, disk.mount());
  await store.saveNote('first');
  await store.fileOf(0).create();
  disk.bytesMax = disk.bytes;
  for (const bytes of [5_000, 10_000, 15_000]) {
    const saved = store.saveNote('x'.repeat(bytes));
    const appends = [0, 2, 4, 6].map(async (ms) => {
      await new Promise((resolve) => setTimeout(resolve, ms));
      await store.fileOf(0).append(Buffer.alloc(20_000));
    });
    const results = await Promise.allSettled([saved, ...appends]);
    expect(results.map(({ status }) => status === 'fulfilled')).toEqual([
      true,
      false,
      false,
      false,
      false,
    ]);
    expect((await store.list()).note).toHaveLength(bytes);
  }
});
