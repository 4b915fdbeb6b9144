// A server's folder: a file such as 7.log for each partition, and an empty file such as count-64 once it has been used.
import * as realFs from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { createDurably, PartitionFile, syncFolder } from './partition-file.mjs';

const checkEveryMs = 2_000;

export class Store {
  #folder;
  #fs;
  #files = new Map();
  #isMarked = false;
  #onFault;

  /** A test gives a simulated disk as `fs`. */
  constructor(folder, fs = realFs) {
    this.#folder = folder;
    this.#fs = fs;
  }

  /** The partitions on the disk, and the count with which they were written. */
  async list() {
    await this.#fs.mkdir(this.#folder, { recursive: true });
    await syncFolder(this.#fs, dirname(this.#folder));
    const names = await this.#fs.readdir(this.#folder);
    const numbersIn = (pattern) =>
      names.flatMap((name) => pattern.exec(name)?.[1] ?? []).map(Number);
    return { stored: numbersIn(/^(\d+)\.log$/), storedCount: numbersIn(/^count-(\d+)$/)[0] };
  }

  /** Calls `onFault(partition, error)` when a file fails. Also checks the files that nobody uses. */
  watch(onFault) {
    this.#onFault = onFault;
    setInterval(() => this.#files.forEach((file) => file.check()), checkEveryMs).unref();
  }

  async markUsed(count) {
    if (this.#isMarked) return;
    await createDurably(this.#fs, join(this.#folder, `count-${count}`));
    this.#isMarked = true;
  }

  fileOf(partition) {
    if (!this.#files.has(partition)) {
      const path = join(this.#folder, `${partition}.log`);
      const onFault = (error) => {
        // The disk may come back empty.
        this.#isMarked = false;
        this.#onFault?.(partition, error);
      };
      this.#files.set(partition, new PartitionFile(this.#fs, path, partition, onFault));
    }
    return this.#files.get(partition);
  }
}
