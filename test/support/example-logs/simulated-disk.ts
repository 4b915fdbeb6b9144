/** A disk that outlives a simulated process. It offers the part of `node:fs/promises` that the partitioned log uses. */

import { basename } from 'node:path';

import { parseNote } from '../../../src/registry/partitions/local/disk-note.ts';
import type { Note } from '../../../src/registry/partitions/local/disk-note.ts';

interface DiskFile {
  data: Buffer;
  /** How much of `data` a power cut keeps. */
  syncedBytes: number;
  /** Whether the folder has been synced since the file was created. */
  isListed: boolean;
}

export const folder = '/data';

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
const failure = (code: string) => Object.assign(new Error(code), { code });

export class SimulatedDisk {
  isFull = false;
  /** Unlike `isFull`, this limit lets a deleted file make room. */
  bytesMax = Infinity;
  isReadOnly = false;
  /** Whether every call fails. */
  isDead = false;
  /** Whether syncs wait. */
  hangs = false;
  /** How long a server takes to open a file for the first time after its start. */
  loadingMs = 0;
  /** A planted fault: a sync does nothing. */
  ignoresSync = false;
  /** How often a file has been opened for reading. */
  reads = 0;
  readonly #files = new Map<string, DiskFile>();
  readonly #removed: () => void;

  constructor(removed: () => void) {
    this.#removed = removed;
  }

  get partitions(): number[] {
    return [...this.#files.keys()]
      .filter((name) => name.endsWith('.log'))
      .map((name) => parseInt(name));
  }

  get bytes(): number {
    return this.#files.values().reduce((sum, { data }) => sum + data.length, 0);
  }

  get note(): Note | undefined {
    const file = this.#files.get('note');
    return file && parseNote('note', String(file.data));
  }

  /** Whether the record with this id would survive a power cut. */
  has(partition: number, id: string): boolean {
    const file = this.#files.get(`${partition}.log`);
    return (
      file?.isListed === true && file.data.subarray(0, file.syncedBytes).includes(`\t"${id}"\t`)
    );
  }

  /** Loses what was not synced, except for a torn half. */
  cutPower(): void {
    for (const [name, file] of this.#files) {
      if (!file.isListed) this.#files.delete(name);
      file.data = file.data.subarray(0, Math.ceil((file.syncedBytes + file.data.length) / 2));
    }
  }

  wipe(): void {
    this.#files.clear();
    this.#removed();
  }

  /** The file system as one process sees it. */
  mount(): object {
    const loaded = new Set<string>();
    return {
      mkdir: async () => undefined,
      readdir: async () => [...this.#files.keys()],
      stat: async (path: string) => ({ size: this.#fileOf(basename(path), 'r').data.length }),
      rm: async (path: string) => {
        if (this.isDead) throw failure('EIO');
        this.#files.delete(basename(path));
        this.#removed();
      },
      readFile: async (path: string) => String(this.#fileOf(basename(path), 'r').data),
      rename: async (from: string, to: string) => {
        const file = this.#fileOf(basename(from), 'r+');
        // A power cut keeps the old file or the new one.
        file.isListed ||= this.#files.get(basename(to))?.isListed === true;
        this.#files.set(basename(to), file).delete(basename(from));
      },
      open: async (path: string, flags: string) => {
        if (path === folder || path === '/') return this.#folderHandle(path);
        const name = basename(path);
        if (this.#files.has(name) && !loaded.has(name)) await pause(this.loadingMs);
        loaded.add(name);
        if (flags === 'r') this.reads += 1;
        return this.#handleOf(this.#fileOf(name, flags), flags);
      },
    };
  }

  #fileOf(name: string, flags: string): DiskFile {
    if (this.isDead) throw failure('EIO');
    if (this.isReadOnly && flags !== 'r') throw failure('EROFS');
    const file = this.#files.get(name) ?? {
      data: Buffer.alloc(0),
      syncedBytes: 0,
      isListed: false,
    };
    if (flags === 'w') Object.assign(file, { data: Buffer.alloc(0), syncedBytes: 0 });
    if (this.#files.has(name)) return file;
    if (flags.startsWith('r')) throw failure('ENOENT');
    if (this.isFull) throw failure('ENOSPC');
    this.#files.set(name, file);
    return file;
  }

  #folderHandle(path: string): object {
    const sync = async () => {
      if (path === folder) for (const file of this.#files.values()) file.isListed = true;
    };
    return { sync, close: async () => undefined };
  }

  #handleOf(file: DiskFile, flags: string): object {
    const sync = async () => {
      await pause(5);
      while (this.hangs) await pause(1_000);
      if (this.isDead) throw failure('EIO');
      if (!this.ignoresSync) file.syncedBytes = file.data.length;
    };
    return {
      sync,
      datasync: sync,
      close: async () => undefined,
      read: async (buffer: Buffer, _offset: number, length: number, position: number) => ({
        bytesRead: file.data.subarray(position, position + length).copy(buffer),
      }),
      truncate: async (size: number) => {
        file.data = file.data.subarray(0, size);
        file.syncedBytes = Math.min(file.syncedBytes, size);
      },
      appendFile: async (bytes: Buffer) => {
        if (this.isReadOnly) throw failure('EROFS');
        if (this.bytes + bytes.length > this.bytesMax) throw failure('ENOSPC');
        file.data = Buffer.concat([file.data, this.isFull ? bytes.subarray(0, 12) : bytes]);
        if (this.isFull) throw failure('ENOSPC');
        if (flags === 'as') await sync();
      },
    };
  }
}
