/**
 * A disk in memory that can be filled, broken, held up, and stopped at any byte: what a process that is
 * killed leaves behind is what is in `files` then.
 */

import type { Disk, DiskFile, FileIdentity } from '../../../src/snapshot/disk.ts';

interface Inode {
  readonly id: string;
  readonly mode: number;
  bytes: Buffer;
  /** How often it is open. */
  handles?: number;
}

export type DiskOperation =
  'append' | 'truncate' | 'sync' | 'create' | 'rename' | 'look' | 'sync-folder';

/** More than any test has reason to do. */
const deedsMax = 100_000;

export class MemoryDisk implements Disk {
  readonly files = new Map<string, Inode>();
  /** What was done, in order: `append /s 24`, `rename /s.compact`. */
  readonly deeds: string[] = [];
  /** Each operation costs 1 and each byte 1; when it is spent, the process is dead: nothing answers. */
  budget = Infinity;
  /** Bytes that still fit; an append that does not fit leaves a part. */
  room = Infinity;
  /** Operations that fail. */
  readonly broken = new Set<DiskOperation>();
  /** As on Windows, an open file cannot be replaced. */
  locksOpenFiles = false;
  #nextId = 1;
  #gate: Promise<void> | undefined;
  #held: DiskOperation | undefined;
  #open: (() => void) | undefined;

  constructor(files: Readonly<Record<string, string>> = {}) {
    for (const [path, text] of Object.entries(files)) this.#make(path, 0o644, Buffer.from(text));
  }

  text(path: string): string {
    return this.files.get(path)?.bytes.toString('utf8') ?? '';
  }

  bytes(path: string): Buffer {
    return this.files.get(path)?.bytes ?? Buffer.alloc(0);
  }

  /** From now on nothing (or nothing of that kind) is done, until it is let go. */
  hold(operation?: DiskOperation): void {
    this.#held = operation;
    this.#gate = new Promise((resolve) => {
      this.#open = resolve;
    });
  }

  letGo(): void {
    this.#open?.();
    this.#gate = undefined;
  }

  /** The same files under the hands of the next process. */
  afterKill(): MemoryDisk {
    const next = new MemoryDisk();
    for (const [path, { mode, bytes }] of this.files) next.#make(path, mode, Buffer.from(bytes));
    return next;
  }

  resolve(path: string): Promise<string> {
    return Promise.resolve(path);
  }

  open(path: string, mode: number): Promise<DiskFile> {
    return Promise.resolve(
      this.#file(this.files.get(path) ?? this.#make(path, mode, Buffer.alloc(0)), path),
    );
  }

  async create(path: string, mode: number): Promise<DiskFile> {
    await this.#do('create', path);
    return this.#file(this.#make(path, mode, Buffer.alloc(0)), path);
  }

  async identity(path: string): Promise<FileIdentity | undefined> {
    await this.#do('look', path);
    return this.files.get(path);
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#do('rename', from);
    const inode = this.files.get(from);
    if (inode === undefined) throw new Error('ENOENT: no such file');
    if (this.locksOpenFiles && (this.files.get(to)?.handles ?? 0) > 0) {
      throw Object.assign(new Error('EPERM: operation not permitted'), { code: 'EPERM' });
    }
    this.files.set(to, inode);
    this.files.delete(from);
  }

  remove(path: string): Promise<void> {
    this.files.delete(path);
    return Promise.resolve();
  }

  syncFolderOf(path: string): Promise<void> {
    return this.#do('sync-folder', path);
  }

  #make(path: string, mode: number, bytes: Buffer): Inode {
    const inode = { id: String(this.#nextId), mode, bytes };
    this.#nextId += 1;
    this.files.set(path, inode);
    return inode;
  }

  #file(inode: Inode, path: string): DiskFile {
    inode.handles = (inode.handles ?? 0) + 1;
    return {
      read: (buffer, position) =>
        Promise.resolve(inode.bytes.copy(buffer, 0, position, position + buffer.length)),
      append: async (bytes) => {
        await this.#do('append', `${path} ${bytes.length}`);
        const written = Math.min(bytes.length, this.room, this.budget);
        inode.bytes = Buffer.concat([inode.bytes, bytes.subarray(0, written)]);
        this.budget -= written;
        this.room -= written;
        if (this.budget <= 0) await never;
        if (written < bytes.length) throw new Error('ENOSPC: no space left on device');
      },
      truncate: async (length) => {
        await this.#do('truncate', `${path} ${length}`);
        inode.bytes = inode.bytes.subarray(0, length);
      },
      sync: () => this.#do('sync', path),
      identity: () => Promise.resolve(inode),
      close: () => {
        inode.handles = (inode.handles ?? 1) - 1;
        return Promise.resolve();
      },
    };
  }

  async #do(operation: DiskOperation, what: string): Promise<void> {
    if (this.#held === undefined || this.#held === operation) await this.#gate;
    this.budget -= 1;
    if (this.budget <= 0) await never;
    this.deeds.push(`${operation} ${what}`);
    // Nothing else would end a test of a file that is written without end: no timer runs meanwhile.
    if (this.deeds.length > deedsMax) throw new Error('EIO: the disk is worn out');
    if (this.broken.has(operation)) throw new Error(`EIO: ${operation} failed`);
  }
}

/** What a dead process waits for. */
const never = new Promise<never>(() => undefined);
