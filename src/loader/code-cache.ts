/**
 * Keeps V8's compiled code on disk. Each script has one file: a CRC-32, then V8's data. The cache only
 * saves time, so a file that cannot be used counts as missing.
 */

import {
  closeSync,
  constants,
  fstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { crc32 } from 'node:zlib';

const checksumBytes = 4;
const writableByOthers = 0o022;

export class CachedCode {
  readonly #folder: string;
  readonly #file: string;
  /** V8 compares only the length of the source, and crashes on damaged data. So the checksum covers both. */
  readonly #seed: number;

  constructor(folder: string, script: string, source: Uint8Array) {
    this.#folder = folder;
    this.#file = join(folder, `${basename(script)}.v8`);
    this.#seed = crc32(source, crc32(`${process.version} ${process.arch} ${script}`));
  }

  read(): Buffer | undefined {
    try {
      const bytes = readOwnFile(this.#file);
      const data = bytes.subarray(checksumBytes);
      return bytes.readUInt32LE() === crc32(data, this.#seed) ? data : undefined;
    } catch {
      return undefined;
    }
  }

  /** Calls `compiled` only if the folder can be written. */
  write(compiled: () => Buffer): void {
    const draft = `${this.#file}.${process.pid}`;
    try {
      mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
      const descriptor = openSync(draft, 'wx', 0o600);
      try {
        const data = compiled();
        const checksum = Buffer.alloc(checksumBytes);
        checksum.writeUInt32LE(crc32(data, this.#seed));
        writeFileSync(descriptor, Buffer.concat([checksum, data]));
        renameSync(draft, this.#file);
      } finally {
        closeSync(descriptor);
        rmSync(draft, { force: true });
      }
    } catch {
      // The next run compiles the script again.
    }
  }
}

/** The content is run as code, so nobody else may be able to write it. */
function readOwnFile(path: string): Buffer {
  const descriptor = openSync(
    path,
    constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK,
  );
  try {
    const { uid, mode } = fstatSync(descriptor);
    if (uid !== process.geteuid?.() || (mode & writableByOthers) !== 0) {
      throw new Error(`other users can write ${path}`);
    }
    return readFileSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
