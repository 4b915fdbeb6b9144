/** A small file system for one server of the partitioned log, which a test can fill, slow down and wipe. Needs root. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { errorCode } from '../../../src/utils/error-message.ts';
import { makeSmallDisk } from '../../support/snapshot/snapshot-place.ts';
import type { Place } from '../../support/snapshot/snapshot-place.ts';

const diskBytes = 32 * 2 ** 20;

export const canMount =
  spawnSync('unshare', ['-m', 'mount', '-t', 'tmpfs', 'tmpfs', tmpdir()]).status === 0;

export class Disk implements AsyncDisposable {
  /** The server's folder. */
  readonly data: string;
  /** The disk is slow while this file exists. */
  readonly slowMark: string;
  readonly #filler: string;
  readonly #place: Place;

  private constructor(place: Place) {
    this.#place = place;
    this.#filler = join(place.folder, 'filler');
    this.data = join(place.folder, 'data');
    this.slowMark = join(place.folder, 'slow');
    mkdirSync(this.data);
  }

  static async mount(): Promise<Disk> {
    return new Disk(await makeSmallDisk(diskBytes));
  }

  get partitions(): number[] {
    return readdirSync(this.data)
      .filter((name) => name.endsWith('.log'))
      .map((name) => parseInt(name));
  }

  /** Those of the lines that the file of a partition lacks. */
  lacking(partition: number, lines: readonly string[]): readonly string[] {
    if (lines.length === 0) return lines;
    try {
      const found = new Set(
        readFileSync(this.#pathOf(partition), 'utf8').match(/(?<=^\w{8}\t).*(?=\t\d+\n)/gm),
      );
      return lines.filter((line) => !found.has(line));
    } catch (error) {
      if (errorCode(error) === 'ENOENT') return lines;
      throw error;
    }
  }

  fill(): void {
    assert.throws(() => appendFileSync(this.#filler, Buffer.alloc(diskBytes + 1)), {
      code: 'ENOSPC',
    });
  }

  makeRoom(): void {
    rmSync(this.#filler, { force: true });
  }

  slowDown(): void {
    writeFileSync(this.slowMark, '');
  }

  /** Ends each file in a part of a record, as a power cut may. `kill -9` alone tears no write. */
  tear(): void {
    for (const partition of this.partitions) {
      try {
        appendFileSync(this.#pathOf(partition), '0badc0de\t"k1"\t"to');
      } catch (error) {
        if (errorCode(error) !== 'ENOSPC') throw error;
      }
    }
  }

  wipe(): void {
    rmSync(this.data, { recursive: true });
    mkdirSync(this.data);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#place[Symbol.asyncDispose]();
  }

  #pathOf(partition: number): string {
    return join(this.data, `${partition}.log`);
  }
}
