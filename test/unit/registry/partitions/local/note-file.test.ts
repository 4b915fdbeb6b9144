/** `openNote` keeps the note: when the disk is full, and when it loses power. */
// @module-tag io

import { expect, it, onTestFinished } from 'vitest';

import * as notes from '../../../../../src/registry/partitions/local/note-file.ts';
import type { FolderNote, NoteFs } from '../../../../../src/registry/partitions/local/note-file.ts';
import { folder, SimulatedDisk } from '../../../../support/example-logs/simulated-disk.ts';
import { folderUntil } from '../../../../support/machine/temporary-folder.ts';

const openNote = async (path: string, fs?: NoteFs) =>
  (await notes.openNote(path, fs)) as FolderNote;

it('starts with no note that a power cut could take back', async () => {
  const disk = new SimulatedDisk(() => {});
  const fs = disk.mount() as NoteFs;
  const rename: NoteFs['rename'] = async (from, to) => {
    await fs.rename(from, to);
    throw new Error('the process has ended');
  };
  const file = await openNote(folder, { ...fs, rename });
  expect(file.text).toBeUndefined();
  await expect(file.save('vote')).rejects.toThrow('ended');
  expect((await openNote(folder, fs)).text).toBe('vote');
  disk.cutPower();
  expect((await openNote(folder, fs)).text).toBe('vote');
});

it('saves a growing note again and again, and no record takes its space meanwhile', async () => {
  const disk = new SimulatedDisk(() => {});
  const fs = disk.mount() as NoteFs;
  const file = await openNote(folder, fs);
  await file.save('first');
  const log = await fs.open(`${folder}/0.log`, 'a');
  disk.bytesMax = disk.bytes;
  for (const bytes of [5_000, 10_000, 15_000]) {
    const saved = file.save('x'.repeat(bytes));
    const appends = [0, 2, 4, 6].map(async (ms) => {
      await new Promise((resolve) => setTimeout(resolve, ms));
      await file.reserved;
      await log.appendFile(Buffer.alloc(20_000));
    });
    const results = await Promise.allSettled([saved, ...appends]);
    expect(results.map(({ status }) => status[0]).join('')).toBe('frrrr');
    expect((await openNote(folder, fs)).text).toHaveLength(bytes);
  }
});

it('keeps a reserve of twice a large note', async () => {
  const disk = new SimulatedDisk(() => {});
  await (await openNote(folder, disk.mount() as NoteFs)).save('x'.repeat(100_000));
  expect(disk.bytes).toBeGreaterThanOrEqual(300_000);
});

it.runIf(process.platform === 'linux')(
  'locks its folder until it is closed, and then saves no more',
  async () => {
    const path = folderUntil(onTestFinished);
    const first = await openNote(path);
    await expect(openNote(`${path}/.`)).rejects.toThrow('Another process or service uses it');
    const saved = first.save('vote');
    await first.close();
    expect(first.text).toBe('vote');
    await expect(first.save('late')).rejects.toThrow('closed');
    const second = await openNote(path);
    expect(second.text).toBe('vote');
    await Promise.all([saved, second.close()]);
  },
);
