/** Keeps writing through all running servers, and checks the confirmed records against the disks and the reads. */

import assert from 'node:assert/strict';

import { rendezvousHash } from '../../../src/registry/lookup/rendezvous.ts';
import type { Server } from './server.ts';

const [count, keys] = [64, 100];
const writeEveryMs = 250;
/** Writes to a partition without enough holders wait for 30 s. Without a limit, their retries would fill both cores. */
const waitingMax = 40;
/** Longer than a page, so that a full disk tears each record, and takes none whole. */
const body = 'x'.repeat(4_200);

export class Ledger implements Disposable {
  /** Whether each write waits for the one before. On a busy machine, a fixed rate would leave a recovery no CPU time. */
  isOneByOne = false;
  readonly #servers: readonly Server[];
  /** The confirmed records by key, as lines of a file without checksum and time. */
  readonly #confirmed = new Map<string, readonly string[]>();
  readonly #waiting = new Set<Promise<void>>();
  readonly #lost = new Set<string>();
  #timer: NodeJS.Timeout | undefined;
  #sent = 0;

  constructor(servers: readonly Server[]) {
    this.#servers = servers;
  }

  get size(): number {
    return [...this.#confirmed.values()].flat().length;
  }

  /** Writes to each key once, so that the first fault has something to lose. Then keeps writing. */
  async open(): Promise<void> {
    for (let key = 0; key < keys; key += 1)
      await this.#write(this.#servers[0] as Server, `k${key}`);
    this.#timer = setInterval(() => this.#writeNext(), writeEveryMs);
  }

  /** Throws if a record is on no disk now, or was on none when a write to its key was confirmed. */
  assertOnSomeDisk(): void {
    for (const key of this.#confirmed.keys()) this.#audit(key);
    assertNone([...this.#lost], 'confirmed records are on no disk');
  }

  assertInEveryFile(): void {
    for (const { name, disk } of this.#servers) {
      const { partitions } = disk;
      for (const [key, lines] of this.#confirmed) {
        const partition = partitionOf(key);
        if (!partitions.includes(partition)) continue;
        assertNone(disk.lacking(partition, lines), `${partition}.log of ${name} lacks records`);
      }
    }
  }

  async assertReadBy(server: Server): Promise<void> {
    for (const [key, lines] of this.#confirmed) {
      const records = await server.ask<LogRecord[]>('GET', `/records?key=${key}`);
      const found = new Set(records.map(lineOf));
      const missed = lines.filter((line) => !found.has(line));
      assertNone(missed, `a read through ${server.name} misses confirmed records`);
    }
  }

  /** Stops writing, and waits for the last answers. */
  async close(): Promise<void> {
    this[Symbol.dispose]();
    await Promise.all(this.#waiting);
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #writeNext(): void {
    const running = this.#servers.filter(({ isRunning }) => isRunning);
    // Each round of the keys begins at another server.
    const server = running[(this.#sent + Math.floor(this.#sent / keys)) % running.length];
    if (server === undefined || this.#waiting.size >= (this.isOneByOne ? 1 : waitingMax)) return;
    this.#sent += 1;
    const write = this.#write(server, `k${this.#sent % keys}`);
    this.#waiting.add(write);
    void write.then(() => this.#waiting.delete(write));
  }

  async #write(server: Server, key: string): Promise<void> {
    const asked = server.ask<{ id: string }>('POST', `/records?key=${key}`, body);
    // A record that is not confirmed may be lost.
    const answer = await asked.catch(() => undefined);
    if (answer === undefined) return;
    const line = lineOf({ key, id: answer.id, body });
    this.#confirmed.set(key, [...(this.#confirmed.get(key) ?? []), line]);
    this.#audit(key);
  }

  #audit(key: string): void {
    let lines = this.#confirmed.get(key) ?? [];
    // The servers keep running, so a record can move to a disk that the first round has passed.
    for (const { disk } of [...this.#servers, ...this.#servers]) {
      lines = disk.lacking(partitionOf(key), lines);
    }
    for (const line of lines) this.#lost.add(line);
  }
}

type LogRecord = Readonly<Record<'key' | 'id' | 'body', string>>;

function lineOf(record: LogRecord): string {
  return [record.key, record.id, record.body].map((field) => JSON.stringify(field)).join('\t');
}

function partitionOf(key: string): number {
  return Math.floor(rendezvousHash([key]) * count);
}

function assertNone(lines: readonly string[], finding: string): void {
  const names = lines.slice(0, 5).map((line) => line.split('\t').slice(0, 2).join(' '));
  assert.ok(lines.length === 0, `${finding}: ${lines.length}, such as ${names.join(', ')}`);
}
