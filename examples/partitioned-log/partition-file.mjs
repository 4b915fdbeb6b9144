// The file of one partition. Records are only ever appended, and an append returns when they are on the disk.
import { dirname } from 'node:path';
import { isIntact, linesOf, nameOf } from './record.mjs';

const chunkBytes = 256 * 1024;

export class PartitionFile {
  #fs;
  #path;
  /** Where the last whole record ends; `undefined` until the file has been checked. */
  #size;
  #queue = Promise.resolve();

  constructor(fs, path, partition) {
    this.#fs = fs;
    this.#path = path;
    this.partition = partition;
  }

  /** Creates the file, or checks the one that exists. */
  create() {
    return this.#inOrder(async () => {
      await createDurably(this.#fs, this.#path);
      await this.#checkedSize();
    });
  }

  append(bytes) {
    return this.#inOrder(async () => {
      const size = await this.#checkedSize();
      await withFile(this.#fs, this.#path, 'a', async (file) => {
        // An append that has failed, as on a full disk, may have left a part of a record.
        await file.truncate(size);
        await file.appendFile(bytes);
        await file.datasync();
      });
      this.#size = size + bytes.length;
    });
  }

  remove() {
    return this.#inOrder(async () => {
      this.#size = undefined;
      await this.#fs.rm(this.#path, { force: true });
    });
  }

  /** All records, including those whose append has only begun. Skips a damaged one, which another holder then sends again. */
  async *lines() {
    const size = await this.#inOrder(() => this.#checkedSize());
    if (size === 0) return;
    for await (const line of linesOf(this.#chunks(size))) {
      if (isIntact(line)) yield line;
    }
  }

  async names() {
    const names = new Set();
    for await (const line of this.lines()) names.add(nameOf(line));
    return names;
  }

  /** The records that are not among `names`, each once. */
  async *linesExcept(names) {
    const seen = new Set(names);
    for await (const line of this.lines()) {
      const name = nameOf(line);
      if (seen.has(name)) continue;
      seen.add(name);
      yield line;
    }
  }

  async #checkedSize() {
    try {
      this.#size ??= await this.#cutTornEnd();
      return this.#size;
    } catch (error) {
      if (error.code === 'ENOENT') return 0;
      throw error;
    }
  }

  /** A crash during an append can leave a part of a record. That record was never confirmed. */
  async #cutTornEnd() {
    let position = 0;
    let size = 0;
    for await (const line of linesOf(this.#chunks(Infinity))) {
      position += line.length;
      if (isIntact(line)) size = position;
    }
    await withFile(this.#fs, this.#path, 'r+', async (file) => {
      await file.truncate(size);
      // The earlier process may have died before it synced these records, and from now on others count on them.
      await file.datasync();
    });
    return size;
  }

  async *#chunks(size) {
    const file = await this.#fs.open(this.#path, 'r');
    try {
      for (let position = 0; position < size;) {
        const buffer = Buffer.allocUnsafe(Math.min(chunkBytes, size - position));
        const { bytesRead } = await file.read(buffer, 0, buffer.length, position);
        if (bytesRead === 0) return;
        position += bytesRead;
        yield buffer.subarray(0, bytesRead);
      }
    } finally {
      await file.close();
    }
  }

  #inOrder(work) {
    const result = this.#queue.then(work);
    this.#queue = result.catch(() => {});
    return result;
  }
}

/** A new file survives a power cut only if its folder is synced too. */
export async function createDurably(fs, path) {
  await withFile(fs, path, 'a', (file) => file.sync());
  await syncFolder(fs, dirname(path));
}

export async function syncFolder(fs, folder) {
  // Windows cannot sync a folder.
  if (process.platform !== 'win32') await withFile(fs, folder, 'r', (file) => file.sync());
}

async function withFile(fs, path, flags, work) {
  const file = await fs.open(path, flags);
  try {
    await work(file);
  } finally {
    await file.close();
  }
}
