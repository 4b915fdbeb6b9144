/** Servers with partitions on disks, whose news of each other is late or cut off, and whose calls fail, hang or are slow. */

import assert from 'node:assert/strict';

import type { ServiceInstance } from '../../../src/registry/api.ts';
import { statusOfInstances } from '../../../src/registry/partitions/status/status.ts';
import { Server, Time } from '../../support/partitions/partitions-fixture.ts';

export const names = ['a', 'b', 'c', 'd'] as const;
const manners = ['works', 'fails', 'hangs', 'slow'] as const;
export const actions = [
  ...manners,
  'start',
  'crash',
  'stop',
  'restart',
  'bad disk',
  'wipe',
  'suspect',
  'critical',
  'freeze',
  'cut off one',
  'cut off two',
] as const;

export interface PartitionScenario {
  readonly copies: number;
  /** How late each server hears of the others. */
  readonly lagsMs: readonly number[];
  readonly steps: readonly (readonly [
    name: string,
    action: (typeof actions)[number],
    ms: number,
  ])[];
}

const all = [0, 1];
const groups = names.flatMap((one, at) => names.slice(at).map((other): string[] => [one, other]));

export class Fixture {
  readonly counts = { releases: 0, wipes: 0, confirmed: 0 };
  readonly #scenario: PartitionScenario;
  readonly #time = new Time();
  readonly #running = new Map<string, Server>();
  readonly #published = new Map<string, ServiceInstance>();
  /** The records in each file, by server and partition. */
  readonly #files = new Map<string, Set<number>>();
  readonly #manners = new Map<string, string>();
  readonly #confirmed = all.map((): number[] => []);
  readonly #findings: string[] = [];
  /** The servers that the operator cannot reach, and what all servers had published before the cut. */
  #cut = { behind: [] as readonly string[], lastKnown: [] as readonly ServiceInstance[] };
  #healedAt = -Infinity;
  #serial = 0;
  #diskLostAt = -Infinity;

  constructor(scenario: PartitionScenario) {
    this.#scenario = scenario;
  }

  async play(): Promise<void> {
    for (const name of names.slice(0, 3)) await this.#start(name);
    await this.#pass(4_000);
    for (const [name, action, ms] of this.#scenario.steps) {
      await this.#act(name, action);
      await this.#pass(ms);
    }
    this.#manners.clear();
    this.#cutOff([]);
    await this.#time.run(21_000);
    for (const name of names) await this.#start(name);
    await this.#time.run(150_000);
    assert.deepEqual(this.#findings, []);
    for (const { partition, holders, reason } of this.#status([])!.partitions) {
      const storing = names.filter((name) => this.#files.has(name + partition));
      assert.deepEqual([reason, holders, holders.length], ['', storing, this.#scenario.copies]);
      for (const record of this.#confirmed[partition]!)
        assert.deepEqual(this.#having(partition, record), holders);
    }
  }

  async #act(name: string, action: (typeof actions)[number]): Promise<void> {
    const server = this.#running.get(name);
    if (manners.some((manner) => manner === action)) return void this.#manners.set(name, action);
    if (action === 'cut off one') return this.#cutOff([name]);
    if (action === 'cut off two') return this.#cutOff([name, name === 'a' ? 'b' : 'a']);
    if (server === undefined || action === 'start') return this.#start(name);
    if (action === 'crash') this.#end(server);
    if (action === 'restart') void server.partitions.planRestart();
    if (action === 'stop' || action === 'restart') void server.stop().then(() => this.#end(server));
    if (action === 'suspect') server.change({ nodeStatus: 'suspect' });
    if (action === 'critical') server.change({ status: 'critical' });
    if (action === 'freeze') server.freeze(true);
    if (action === 'bad disk') for (const one of all) server.partitions.reportBadCopy(one);
    if (action === 'wipe' && this.#mayStop([name])) {
      this.#end(server);
      for (const one of all) this.#files.delete(name + one);
      this.#diskLostAt = this.#time.now();
      this.counts.wipes += 1;
    }
  }

  /** Cuts servers off from the others, or heals the cut that exists. */
  #cutOff(group: readonly string[]): void {
    const behind = this.#cut.behind.length > 0 ? [] : group;
    if (behind.length === 0) this.#healedAt = this.#time.now();
    this.#cut = { behind, lastKnown: [...this.#published.values()] };
    this.#spread();
  }

  #areConnected(one: string, other: string): boolean {
    return this.#cut.behind.includes(one) === this.#cut.behind.includes(other);
  }

  #othersSeenBy(name: string): ServiceInstance[] {
    const near = [...this.#published.values()].filter(
      ({ node }) => node !== name && this.#areConnected(name, node),
    );
    const far = this.#cut.lastKnown.filter(({ node }) => !this.#areConnected(name, node));
    return [...near, ...far.map((one) => ({ ...one, nodeStatus: 'failed' as const }))];
  }

  /** Starts a server, or ends the troubles of one that runs. */
  async #start(name: string): Promise<void> {
    const running = this.#running.get(name);
    running?.freeze(false);
    if (running) return running.change({ status: 'passing', nodeStatus: 'alive' });
    const server = new Server(this.#time, name, {
      count: all.length,
      copies: this.#scenario.copies,
    });
    this.#running.set(name, server);
    server.see(this.#othersSeenBy(name));
    server.onPublish = (instance) => {
      this.#published.set(name, instance);
      this.#spread(name);
    };
    server.change({ epoch: (this.#serial += 1) });
    await server.partitions.own({
      id: 'log',
      stored: all.filter((one) => this.#files.has(name + one)),
      note: undefined,
      saveNote() {},
      startEmpty: 'always',
      acquire: async (partition, { from, signal }) => {
        const records = from.flatMap((holder) =>
          this.#read(this.#reach(name, holder, partition), partition),
        );
        await this.#work(name, signal);
        this.#store(name, partition, records);
      },
      sync: async (partition, { to, signal }) => {
        const records = this.#read(name, partition);
        await this.#work(name, signal);
        for (const holder of to)
          this.#store(this.#reach(name, holder, partition), partition, records);
      },
      release: (partition) => this.#release(name, partition),
    });
  }

  #end(server: Server): void {
    const { node } = server.instance;
    if (this.#running.get(node) !== server) return;
    this.#running.delete(node);
    server.onPublish = () => {};
    server.partitions.close();
    this.#published.delete(node);
    this.#spread(node);
  }

  #spread(from?: string): void {
    for (const [at, name] of names.entries()) {
      const server = this.#running.get(name);
      const others = this.#othersSeenBy(name);
      if (server && name !== from)
        this.#time.after(this.#scenario.lagsMs[at]!, () => server.see(others));
    }
  }

  async #work(name: string, signal: AbortSignal): Promise<void> {
    const manner = this.#manners.get(name);
    if (manner === 'slow' || manner === 'hangs')
      await this.#time.pause(manner === 'slow' ? 2_500 : 70_000, signal);
    if (manner === 'fails' || manner === 'hangs' || signal.aborted) throw new Error('EIO');
  }

  #reach(from: string, { node }: ServiceInstance, partition: number): string {
    if (!this.#areConnected(from, node)) throw new Error('ETIMEDOUT');
    if (this.#running.get(node)?.partitions.holds(partition)) return node;
    throw new Error('ECONNREFUSED');
  }

  #release(name: string, partition: number): void {
    const records = this.#read(name, partition);
    this.#files.delete(name + partition);
    this.counts.releases += 1;
    // The news of a lost disk may still be on its way.
    const needed = this.#time.now() - this.#diskLostAt < 1_000 ? 1 : this.#scenario.copies;
    if (records.every((record) => this.#having(partition, record).length >= needed)) return;
    this.#findings.push(`${name} releases ${partition} too early, at ${this.#time.now()} ms`);
  }

  async #pass(ms: number): Promise<void> {
    for (const share of [0.1, 0.3, 0.6]) {
      await this.#time.run(ms * share);
      for (const server of this.#running.values()) for (const one of all) this.#write(server, one);
      for (const group of groups) {
        const isNeeded = this.#confirmed.some((records, partition) =>
          records.some((record) =>
            this.#having(partition, record).every((name) => group.includes(name)),
          ),
        );
        if (isNeeded && this.#mayStop(group))
          this.#findings.push(`${group.join()} may stop, at ${this.#time.now()} ms`);
      }
    }
  }

  /** As the manual asks: a majority confirms, and a holder that has missed the write gets a sync. */
  #write(through: Server, partition: number): void {
    const record = (this.#serial += 1);
    const reached = through.partitions
      .holdersOfPartition(partition)
      .map(({ node }) => node)
      .filter(
        (node) =>
          this.#running.get(node)?.partitions.holds(partition) &&
          this.#areConnected(through.instance.node, node) &&
          this.#manners.get(node) !== 'fails',
      );
    if (reached.length <= this.#scenario.copies / 2) return;
    for (const name of reached) {
      const { partitions } = this.#running.get(name)!;
      this.#store(name, partition, [record]);
      if (partitions.holdersOfPartition(partition).some(({ node }) => !reached.includes(node)))
        partitions.requestSync(partition);
    }
    this.#confirmed[partition]!.push(record);
    this.counts.confirmed += 1;
  }

  #status(stopping: readonly string[]) {
    return statusOfInstances(this.#othersSeenBy('operator'), false, stopping);
  }

  #mayStop(group: readonly string[]): boolean {
    // As the manual says, the servers publish their pending syncs only when they have heard of each other.
    if (this.#time.now() - this.#healedAt < 500) return false;
    const { servers = [] } = this.#status(group) ?? {};
    return group.every((name) => servers.find(({ node }) => node === name)?.canStop);
  }

  #having(partition: number, record: number): string[] {
    return names.filter((name) => this.#files.get(name + partition)?.has(record));
  }

  #read(name: string, partition: number): number[] {
    return [...(this.#files.get(name + partition) ?? [])];
  }

  #store(name: string, partition: number, records: readonly number[]): void {
    const file = this.#files.get(name + partition) ?? new Set();
    for (const record of records) file.add(record);
    this.#files.set(name + partition, file);
  }
}
