/** All servers of examples/partitioned-log.mjs lose power at once under writes, also while partitions move. */

import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

import { Dice } from '../../support/runner/dice.ts';
import { Child } from '../../support/processes/child.ts';
import type { Resources } from '../../support/processes/resources.ts';
import { freePort } from '../../support/machine/ports.ts';
import { waitFor } from '../../support/results/wait-for.ts';
import { cutPower, makeDisks } from './disk.ts';
import type { Disk } from './disk.ts';
import { cutUnderLoad, patience, withResources } from './fixture.ts';
import type { Play, Step } from './fixture.ts';

const example = fileURLToPath(new URL('../../../examples/partitioned-log.mjs', import.meta.url));

interface Status {
  readonly counts: Record<string, number>;
  readonly servers: readonly unknown[];
}

const isCalm = ({ counts }: Status) => Object.values(counts).every((count) => count === 0);

class Server implements AsyncDisposable {
  readonly disk: Disk;
  readonly #env: Record<string, string>;
  child: Child | undefined;

  constructor(disk: Disk, env: Record<string, string>) {
    this.disk = disk;
    this.#env = { ...env, DATA: disk.inside('data') };
  }

  get isRunning(): boolean {
    return this.child?.hasEnded === false;
  }

  get files(): string[] {
    const folder = this.disk.outside('data');
    const names = existsSync(folder) ? readdirSync(folder) : [];
    return names.filter((name) => name.endsWith('.log')).map((name) => `data/${name}`);
  }

  /** The ids of the whole records on its disk. */
  get ids(): Set<string> {
    const text = this.files.map((file) => this.disk.read(file)).join('\n');
    return new Set(text.match(/(?<=\t")record-\d+(?="\t"x+"\t\d+\n)/g));
  }

  start(): void {
    const { prefix } = this.disk;
    this.child = new Child({ prefix, command: process.execPath, args: [example], env: this.#env });
  }

  async ask<Answer>(path: string, request?: RequestInit): Promise<Answer> {
    const response = await fetch(`http://127.0.0.1:${this.#env['PORT']}${path}`, request);
    const text = await response.text();
    assert.ok(response.ok, text);
    return JSON.parse(text) as Answer;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.child?.kill();
  }
}

/** Rejects if a cut loses a confirmed record, or one of its copies for good. Resolves to the number of records. */
export const playLog = (play: Play) => withResources((resources) => playWith(resources, play));

async function playWith(resources: Resources, { fileSystem, cuts, seed }: Play): Promise<number> {
  const dice = new Dice(seed);
  const servers = await makeServers(resources, await makeDisks(resources, 4, fileSystem));
  const running = () => servers.filter(({ isRunning }) => isRunning);
  /** The key of each confirmed record, by its id. */
  const confirmed = new Map<string, string>();
  let written = 0;

  const write: Step = async (isOn) => {
    const [id, key] = [`record-${(written += 1)}`, `key-${Math.floor(dice.between(0, 150))}`];
    const body = 'x'.repeat(dice.next() < 0.1 ? 9_000 : 100);
    const request = { method: 'POST', headers: { 'idempotency-key': id }, body };
    await dice.one(running()).ask(`/records?key=${key}`, request);
    if (isOn()) confirmed.set(id, key);
  };

  function moreRecords(count: number): Promise<unknown> {
    const wanted = confirmed.size + count;
    return waitFor(() => confirmed.size >= wanted, patience);
  }

  /** Starts a fourth server or stops one of four, and resolves when partitions move. */
  async function beginHandOver(): Promise<void> {
    const [stopping, watcher] = dice.some(running(), 2) as [Server, Server];
    const spare = servers.find(({ isRunning }) => !isRunning);
    if (spare === undefined) stopping.child?.signal('SIGTERM');
    else spare.start();
    // A hand-over can be over between two looks.
    const count = spare === undefined ? 3 : 4;
    await waitFor(async () => {
      const status = await watcher.ask<Status>('/partitions');
      return !isCalm(status) || status.servers.length === count;
    }, patience);
  }

  function assertCopies(count: number): true {
    const disks = servers.map(({ ids }) => ids);
    const lacking = [...confirmed.keys()].filter(
      (id) => disks.filter((ids) => ids.has(id)).length < count,
    );
    const text = `${lacking.length} of ${confirmed.size} confirmed records are on fewer than ${count} disks`;
    assert.equal(lacking.length, 0, text);
    return true;
  }

  await startAll(servers.slice(0, 3));
  for (let count = 0; count < cuts; count += 1) {
    let cutOff: Server[] = [];
    const untilCut = async () => {
      await moreRecords(dice.between(50, 150));
      if (count % 3 !== 2) await beginHandOver();
      await moreRecords(dice.between(1, 60));
    };
    await cutUnderLoad(Array<Step>(8).fill(write), untilCut, () => {
      cutOff = running();
      const children = cutOff.map(({ child }) => child as Child);
      return cutPower(
        servers.map(({ disk }) => disk),
        children,
      );
    });
    assertCopies(2);
    for (const { disk, files } of cutOff) {
      for (const file of dice.some(files, 8)) {
        disk.tear(file, dice.one(['', '0badc0de\t"key']), dice.one([0, 5_000]));
      }
    }
    await startAll(cutOff);
    await assertReadable(cutOff, confirmed);
    await waitFor(() => assertCopies(3), patience);
  }
  return confirmed.size;
}

async function makeServers(resources: Resources, disks: readonly Disk[]): Promise<Server[]> {
  const binds: string[] = [];
  for (const _ of disks) binds.push(`127.0.0.1:${await freePort('127.0.0.1')}`);
  const servers = [];
  for (const [at, disk] of disks.entries()) {
    const PORT = `${await freePort('127.0.0.1')}`;
    const env = { NAME: `server-${at}`, BIND: binds[at]!, SEEDS: binds.join(';'), PORT };
    servers.push(resources.add(new Server(disk, env)));
  }
  return servers;
}

/** Resolves when each of them says that all partitions are in place. */
async function startAll(servers: readonly Server[]): Promise<void> {
  for (const server of servers) server.start();
  await waitFor(async () => {
    for (const server of servers) {
      assert.ok(server.isRunning, server.child?.text());
      const status = await server.ask<Status>('/partitions');
      const isInPlace = isCalm(status) && status.servers.length === servers.length;
      assert.ok(isInPlace, JSON.stringify([status.counts, status.servers]));
    }
    return true;
  }, patience);
}

async function assertReadable(servers: readonly Server[], confirmed: Map<string, string>) {
  const keys = [...new Set(confirmed.values())];
  const missed = new Set(confirmed.keys());
  const readAll = async (server: Server) => {
    for (let key = keys.pop(); key !== undefined; key = keys.pop()) {
      // A server may refuse a read, but an answer must be complete.
      const read = () => server.ask<{ id: string }[]>(`/records?key=${key}`);
      for (const { id } of await waitFor(read, patience)) missed.delete(id);
    }
  };
  await Promise.all(servers.map(readAll));
  assert.deepEqual([...missed], [], 'reads miss confirmed records');
}
