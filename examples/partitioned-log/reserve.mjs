// Keeps space for the note. Partitions move only if most of their disks can save it, and a full disk most needs them to move.
import { randomBytes } from 'node:crypto';
import { isUnwritable, withFile } from './partition-file.mjs';

/** The note of 64 partitions has at most half of this. */
const reserveBytes = 64 * 1024;
const pieceBytes = 4 * 1024;

export class Reserve {
  /** While the space is lent to the note: resolves when it is back. An append waits for that, or it would take the space. */
  inUse;
  #fs;
  #path;
  #isFilled = false;

  constructor(fs, path) {
    this.#fs = fs;
    this.#path = path;
  }

  /** Runs `save`. If the disk is full, runs it again in the reserved space. */
  async protect(save) {
    try {
      await save();
      await this.#fill();
    } catch (error) {
      if (!isUnwritable(error)) throw error;
      const saved = this.#lend(save);
      this.inUse = saved.catch(() => {});
      await saved;
    }
  }

  async #lend(save) {
    this.#isFilled = false;
    await this.#fs.rm(this.#path, { force: true });
    await save().finally(() => this.#fill());
  }

  /** The note is saved even if this fails, and the next save tries again. Zeros would take no space on some file systems. */
  async #fill() {
    if (this.#isFilled) return;
    try {
      await withFile(this.#fs, this.#path, 'a', async (file) => {
        const { size } = await this.#fs.stat(this.#path);
        // A small piece may fit where the whole does not.
        for (let at = size; at < reserveBytes; at += pieceBytes)
          await file.appendFile(randomBytes(pieceBytes));
      });
      this.#isFilled = true;
    } catch {}
  }
}
