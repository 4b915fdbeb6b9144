/**
 * An append-only file of lines, which can also be replaced atomically. A crash may leave an incomplete ("torn") last
 * line. That line is removed before the next append, so that it cannot merge with the new data.
 */

import { errorCode } from '../utils/error-message.ts';
import { unlessForbidden } from '../utils/forbidden.ts';
import type { Disk, DiskFile, FileIdentity } from './disk.ts';

const chunkBytes = 64 * 1024;

export interface FileLocation {
  readonly disk: Disk;
  readonly path: string;
  /** Locks an open file until it is closed. Resolves to `false` if someone else has the lock. Never rejects. */
  readonly lock?: (descriptor: number) => Promise<boolean>;
}

/** Says that another node has the file open. */
export class FileTaken extends Error {}

/** Describes the end of a file, where the last line may be incomplete. */
export interface FileEnd {
  /** The size of the file up to the end of its last complete line. */
  readonly wholeBytes: number;
  /** The size of the incomplete last line that a crash left behind. That line is not replayed. */
  readonly tornBytes: number;
  /** Whether the last line is complete but has no line break. Some editors save files that way. */
  readonly lacksLineBreak: boolean;
}

/**
 * An append-only file of lines. Each method rejects on a disk error. After such an error, the file is unchanged, except
 * that its last line may be incomplete.
 */
export class LogFile {
  readonly #disk: Disk;
  readonly #path: string;
  readonly #lock: FileLocation['lock'];
  #file: DiskFile;
  #identity: FileIdentity;
  #bytes = 0;
  #isTorn = false;
  #lacksLineBreak = false;

  private constructor(
    location: FileLocation,
    opened: { readonly file: DiskFile; readonly identity: FileIdentity },
  ) {
    this.#disk = location.disk;
    this.#path = location.path;
    this.#lock = location.lock;
    this.#file = opened.file;
    this.#identity = opened.identity;
  }

  /**
   * Opens and locks the file, and creates it with `mode` if it does not exist.
   *
   * @throws FileTaken
   */
  static async open(location: FileLocation, mode: number): Promise<LogFile> {
    const path = await location.disk.resolve(location.path);
    const file = await location.disk.open(path, mode);
    try {
      const log = new LogFile({ ...location, path }, { file, identity: await file.identity() });
      const isLocked = await log.#locked(file);
      // An owner releases the lock of the old file when it replaces that file. So test that the path still leads here.
      if (isLocked === undefined || (isLocked && (await log.isInPlace()))) return log;
      throw new FileTaken();
    } catch (error) {
      await quietly(file.close());
      throw error;
    }
  }

  /** The total size of the complete lines in the file. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Reads the file from its start in chunks, for as long as `take` returns `true`. */
  async read(take: (chunk: Uint8Array, position: number) => boolean): Promise<void> {
    const buffer = new Uint8Array(chunkBytes);
    for (let position = 0; ;) {
      const bytes = await this.#file.read(buffer, position);
      if (bytes === 0 || !take(buffer.subarray(0, bytes), position)) return;
      position += bytes;
    }
  }

  /** Records whether the file's last line is complete. Call this method after reading the file. */
  found(end: FileEnd): void {
    this.#bytes = end.wholeBytes;
    this.#isTorn = end.tornBytes > 0;
    this.#lacksLineBreak = end.lacksLineBreak;
  }

  /** Appends whole lines. */
  async append(lines: Uint8Array): Promise<void> {
    if (this.#isTorn) await this.#file.truncate(this.#bytes);
    const bytes = this.#lacksLineBreak ? Uint8Array.from([0x0a, ...lines]) : lines;
    this.#isTorn = true;
    await this.#file.append(bytes);
    this.#isTorn = false;
    this.#lacksLineBreak = false;
    this.#bytes += bytes.length;
  }

  /** Replaces the file atomically. The old file stays until the new one is completely on the disk. */
  async replace(parts: Iterable<Uint8Array>): Promise<void> {
    const path = `${this.#path}.compact`;
    const file = await this.#disk.create(path, this.#identity.mode);
    try {
      let bytes = 0;
      for (const part of parts) {
        await file.append(part);
        bytes += part.length;
      }
      await file.sync().catch(unlessForbidden);
      // Lock the new file before it takes the place of the old one, so that the path is never unlocked.
      await this.#locked(file);
      const identity = await file.identity();
      await this.#renameOver(path);
      this.#file = file;
      this.#identity = identity;
      this.#bytes = bytes;
      this.#isTorn = false;
      this.#lacksLineBreak = false;
    } catch (error) {
      await quietly(file.close());
      await quietly(this.#disk.remove(path));
      throw error;
    }
    // Sync the folder, so that the rename survives a power loss. Ignore errors: some file systems cannot sync folders.
    await quietly(this.#disk.syncFolderOf(this.#path));
  }

  /** Resolves to `undefined` if the file cannot have a lock. */
  async #locked({ descriptor }: DiskFile): Promise<boolean | undefined> {
    return descriptor === undefined ? undefined : this.#lock?.(descriptor);
  }

  /** Replaces this file with the file at `path`, by a rename. Closes the old file. */
  async #renameOver(path: string): Promise<void> {
    try {
      await this.#disk.rename(path, this.#path);
      await this.close();
    } catch (error) {
      if (errorCode(error) !== 'EPERM') throw error;
      // Windows cannot replace an open file, so close the file and try again.
      await this.close();
      await this.#disk.rename(path, this.#path).catch(async (again: unknown) => {
        this.#file = await this.#disk.open(this.#path, this.#identity.mode);
        throw again;
      });
    }
  }

  /** Whether the path still refers to this file. */
  async isInPlace(): Promise<boolean> {
    return (await this.#disk.identity(this.#path))?.id === this.#identity.id;
  }

  sync(): Promise<void> {
    return this.#file.sync();
  }

  async close(): Promise<void> {
    await quietly(this.#file.close());
  }
}

/** Ignores the error of a cleanup step, so that the caller can report the original error. */
async function quietly(attempt: Promise<unknown>): Promise<void> {
  try {
    await attempt;
  } catch {
    // Deliberately ignored.
  }
}
