/** Keeps the note in a folder, and space for it: partitions move only if most disks can save it, also when they are full. */

import { randomBytes } from 'node:crypto';
import * as realFs from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';

import { FolkmootError } from '../../../model/error.ts';
import { optionError } from '../../../options/option-error.ts';
import { lockFile, lockWaitMsMax, tryLockSync } from '../../../system/files/lock-file.ts';
import { existing } from '../../../system/files/replace-file.ts';
import { errorCode } from '../../../utils/error-message.ts';

/** What `openNote` returns. Give it to `own` as `noteFile`. */
export interface NoteFile {
  /** The note, or `undefined` if the folder has none yet. */
  readonly text: string | undefined;
  /** Pending while a full disk's note uses its reserve. `answer` and `askEach` wait for it, and so should your other writes. */
  readonly reserved: Promise<unknown>;
  /** Unlocks the folder. Closing the partitions, or stopping their registry, does that too. */
  close(): Promise<void>;
}

/** The part of `node:fs/promises` that the note needs. */
export interface NoteFs {
  mkdir(path: string, options: { recursive: true }): Promise<unknown>;
  readFile(path: string, encoding: 'utf8'): Promise<string>;
  rename(from: string, to: string): Promise<unknown>;
  rm(path: string, options: { force: true }): Promise<unknown>;
  stat(path: string): Promise<{ readonly size: number }>;
  open(
    path: string,
    flags: string,
  ): Promise<{
    appendFile(data: Uint8Array): Promise<unknown>;
    sync(): Promise<unknown>;
    close(): Promise<unknown>;
  }>;
}

const reserveBytesMin = 64 * 1024;
const pieceBytes = 4 * 1024;
/** Windows can neither sync nor lock a folder. */
const opensFolders = process.platform !== 'win32';
/** Keeps the handles of locked folders from the garbage collector, which would close them with an error. */
const locks = new Set<realFs.FileHandle>();

/**
 * Creates and locks a folder, and keeps the files `note`, `note.new` and `reserve` in it. A test can give a simulated
 * disk as `fs`, which is not locked.
 *
 * @throws FolkmootError `ERR_OPTION` if another process or service has the folder open.
 */
export async function openNote(folder: string, fs: NoteFs = realFs): Promise<NoteFile> {
  if (typeof folder !== 'string' || folder === '')
    throw optionError('folder', folder, 'Give the path of a folder on the disk of the data.');
  await fs.mkdir(folder, { recursive: true });
  const lock = fs.open === realFs.open && opensFolders ? await lockFolder(folder) : undefined;
  const file = new FolderNote(folder, fs, lock);
  await file.load().catch(async (error: unknown) => {
    await file.close();
    throw error;
  });
  return file;
}

/** Where locks do not work, the note goes without one, as an agent's folder does. */
async function lockFolder(folder: string): Promise<realFs.FileHandle> {
  const handle = await realFs.open(folder, 'r');
  if ((await lockFile(handle.fd, lockWaitMsMax, tryLockSync)) === 'taken') {
    await handle.close();
    const remedy = 'Another process or service uses it. Give each one a folder of its own.';
    throw optionError('folder', folder, remedy);
  }
  locks.add(handle);
  return handle;
}

export class FolderNote implements NoteFile {
  text: string | undefined;
  reserved: Promise<unknown> = Promise.resolve();
  isClosed = false;
  readonly folder: string;
  readonly #fs: NoteFs;
  readonly #lock: realFs.FileHandle | undefined;
  #saving: Promise<unknown> | undefined;

  constructor(folder: string, fs: NoteFs, lock: realFs.FileHandle | undefined) {
    this.folder = resolve(folder);
    this.#fs = fs;
    this.#lock = lock;
  }

  async load(): Promise<void> {
    await this.#syncFolder(dirname(this.folder));
    // An earlier process may have died between the rename of its note and the sync.
    await this.#syncFolder(this.folder);
    this.text = await existing(this.#fs.readFile(join(this.folder, 'note'), 'utf8'));
  }

  /** Only one save may run at a time. */
  async save(text: string): Promise<void> {
    if (this.isClosed)
      throw new FolkmootError('ERR_STATE', 'The note is closed.', { state: 'closed' });
    await (this.#saving = this.#save(text));
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await Promise.allSettled([this.#saving]);
    if (this.#lock && locks.delete(this.#lock)) await this.#lock.close();
  }

  async #save(text: string): Promise<void> {
    try {
      await this.#replace(text);
      await this.#fillReserve(text);
    } catch (error) {
      if (errorCode(error) !== 'ENOSPC' && errorCode(error) !== 'EDQUOT') throw error;
      const saved = this.#saveInReserve(text);
      this.reserved = saved.catch(() => undefined);
      await saved;
    }
  }

  async #saveInReserve(text: string): Promise<void> {
    await this.#fs.rm(join(this.folder, 'reserve'), { force: true });
    await this.#replace(text).finally(() => this.#fillReserve(text));
  }

  async #replace(text: string): Promise<void> {
    const path = join(this.folder, 'note');
    await this.#write(`${path}.new`, 'w', [Buffer.from(text)]);
    await this.#fs.rename(`${path}.new`, path);
    await this.#syncFolder(this.folder);
    this.text = text;
  }

  /** A small piece may fit where the whole does not. Zeros would take no space on some file systems. */
  async #fillReserve(text: string): Promise<void> {
    const path = join(this.folder, 'reserve');
    const { size } = await this.#fs.stat(path).catch(() => ({ size: 0 }));
    const length = Math.ceil((Math.max(reserveBytesMin, 2 * text.length) - size) / pieceBytes);
    const pieces = Array.from({ length }, () => randomBytes(pieceBytes));
    // The note is saved even if this fails, and the next save tries again.
    if (length > 0) await this.#write(path, 'a', pieces).catch(() => undefined);
  }

  async #syncFolder(path: string): Promise<void> {
    if (opensFolders) await this.#write(path, 'r', []);
  }

  async #write(path: string, flags: string, pieces: readonly Buffer[]): Promise<void> {
    const handle = await this.#fs.open(path, flags);
    try {
      for (const piece of pieces) await handle.appendFile(piece);
      await handle.sync();
    } finally {
      await handle.close();
    }
  }
}
