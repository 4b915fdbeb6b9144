/** Implements `Disk` with Node.js's file system functions. */

import { constants } from 'node:fs';
import { open, realpath, rename, rm, stat } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';

import { errorCode } from '../utils/error-message.ts';
import { unlessForbidden } from '../utils/forbidden.ts';
import type { Disk, DiskFile, FileIdentity } from './disk.ts';

export const nodeDisk: Disk = {
  async resolve(path) {
    try {
      return await realpath(path);
    } catch (error) {
      if (isMissing(error)) return path;
      throw error;
    }
  },
  async open(path, mode) {
    // Do not open in append mode, because Windows cannot truncate a file that is open in that mode.
    const handle = await open(path, constants.O_RDWR | constants.O_CREAT, mode);
    const isFile = (await handle.stat()).isFile();
    if (isFile) return new NodeDiskFile(handle);
    await handle.close();
    throw new Error('it is not a regular file');
  },
  async create(path, mode) {
    // Remove any existing file first. It could be someone else's symbolic link, and a write would follow the link.
    await rm(path, { force: true });
    const handle = await open(path, 'wx', mode);
    try {
      // Set the mode again, because `open` applies the umask.
      await handle.chmod(mode).catch(unlessForbidden);
      return new NodeDiskFile(handle);
    } catch (error) {
      await handle.close();
      throw error;
    }
  },
  async identity(path) {
    try {
      return identityOf(await stat(path));
    } catch (error) {
      if (isMissing(error)) return undefined;
      throw error;
    }
  },
  rename,
  remove: (path) => rm(path, { force: true }),
  async syncFolderOf(path) {
    const folder = await open(dirname(path), 'r');
    try {
      await folder.sync();
    } finally {
      await folder.close();
    }
  },
};

class NodeDiskFile implements DiskFile {
  readonly #handle: FileHandle;

  constructor(handle: FileHandle) {
    this.#handle = handle;
  }

  get descriptor(): number {
    return this.#handle.fd;
  }

  async read(buffer: Uint8Array, position: number): Promise<number> {
    const { bytesRead } = await this.#handle.read(buffer, 0, buffer.length, position);
    return bytesRead;
  }

  async append(bytes: Uint8Array): Promise<void> {
    const { size } = await this.#handle.stat();
    for (let at = 0; at < bytes.length;) {
      const { bytesWritten } = await this.#handle.write(bytes, at, bytes.length - at, size + at);
      if (bytesWritten === 0) throw new Error('the disk takes no more bytes');
      at += bytesWritten;
    }
  }

  truncate(bytes: number): Promise<void> {
    return this.#handle.truncate(bytes);
  }

  sync(): Promise<void> {
    return this.#handle.sync();
  }

  async identity(): Promise<FileIdentity> {
    return identityOf(await this.#handle.stat());
  }

  close(): Promise<void> {
    return this.#handle.close();
  }
}

const permissionBits = 0o777;

function identityOf(stats: {
  readonly dev: number;
  readonly ino: number;
  readonly mode: number;
}): FileIdentity {
  return { id: `${stats.dev}:${stats.ino}`, mode: stats.mode & permissionBits };
}

function isMissing(error: unknown): boolean {
  return errorCode(error) === 'ENOENT';
}
