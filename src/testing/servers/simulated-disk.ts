/** The disk of a simulated machine. It outlives the machine's processes, is never slow, and loses nothing. */

import type { Disk, DiskFile, FileIdentity } from '../../snapshot/disk.ts';

interface Inode extends FileIdentity {
  bytes: Buffer;
}

export class SimulatedDisk implements Disk {
  readonly #files = new Map<string, Inode>();
  #lastId = 0;

  async resolve(path: string): Promise<string> {
    return path;
  }

  async open(path: string, mode: number): Promise<DiskFile> {
    const inode = this.#files.get(path);
    return inode === undefined ? this.create(path, mode) : fileOf(inode);
  }

  async create(path: string, mode: number): Promise<DiskFile> {
    this.#lastId += 1;
    const inode = { id: String(this.#lastId), mode, bytes: Buffer.alloc(0) };
    this.#files.set(path, inode);
    return fileOf(inode);
  }

  async identity(path: string): Promise<FileIdentity | undefined> {
    return this.#files.get(path);
  }

  async rename(from: string, to: string): Promise<void> {
    const inode = this.#files.get(from);
    if (inode === undefined) throw new Error(`ENOENT: there is no file ${from}`);
    this.#files.delete(from);
    this.#files.set(to, inode);
  }

  async remove(path: string): Promise<void> {
    this.#files.delete(path);
  }

  async syncFolderOf(): Promise<void> {
    // A rename is durable at once.
  }
}

function fileOf(inode: Inode): DiskFile {
  return {
    read: async (buffer, position) => inode.bytes.subarray(position).copy(buffer),
    append: async (bytes) => {
      inode.bytes = Buffer.concat([inode.bytes, bytes]);
    },
    truncate: async (length) => {
      inode.bytes = inode.bytes.subarray(0, length);
    },
    sync: async () => undefined,
    identity: async () => inode,
    close: async () => undefined,
  };
}
