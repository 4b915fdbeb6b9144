/** Passes the records of servers on, as gossip does: late, not across a cut, and with a suspicion before each failure. */

import type { ServiceInstance } from '../../../src/registry/api.ts';
import type { Server, Time } from './partitions-fixture.ts';

interface Reader {
  readonly server: Server;
  readonly lagMs: number;
  readonly records: Map<string, ServiceInstance>;
  /** The last records of the servers that have failed. */
  readonly failed: Map<string, ServiceInstance>;
}

export interface NetworkOptions {
  readonly detectionMs?: number;
  /** The servers of these numbers fail for the others in a third of that time, so one side of a cut can notice it first. */
  readonly failingEarly?: readonly number[];
  /** After a cut, requests arrive at once, but records cross only after this time. */
  readonly meetMs?: number;
  /** Whether a server that starts gets the old records of those that it does not reach from one that it does. */
  readonly relaysRecords?: boolean;
}

export class LaggingNetwork {
  /** A silent server has failed after this time, and is suspected after half of it. */
  readonly detectionMs: number;
  readonly #time: Time;
  readonly #readers = new Map<string, Reader>();
  readonly #options: NetworkOptions;
  #behindCut: readonly string[] = [];
  /** The cuts that have ended, and that records do not cross yet. */
  readonly #endedCuts = new Set<readonly string[]>();

  constructor(time: Time, options: NetworkOptions = {}) {
    this.detectionMs = options.detectionMs ?? 5_000;
    this.#options = options;
    this.#time = time;
  }

  get isCut(): boolean {
    return this.#behindCut.length > 0;
  }

  /** Whether a server that starts now on this side gets the records of another at once. */
  wouldMeet(name: string, isBehindCut: boolean): boolean {
    const isNear = this.#behindCut.includes(name) === isBehindCut;
    return isNear && this.#endedCuts.values().every((cut) => !cut.includes(name));
  }

  /** The running server of this name, if `from` reaches it. */
  reach(from: string, name: string): Server | undefined {
    const isNear = this.#behindCut.includes(from) === this.#behindCut.includes(name);
    return isNear ? this.#readers.get(name)?.server : undefined;
  }

  /** Whether `from` gets the records of this server. */
  hears(from: string, name: string): boolean {
    const isNear = (cut: readonly string[]) => cut.includes(from) === cut.includes(name);
    return this.reach(from, name) !== undefined && [...this.#endedCuts].every(isNear);
  }

  join(server: Server, lagMs: number): void {
    const { node } = server.instance;
    const seed = [...this.#readers].find(([name]) => this.hears(node, name))?.[1];
    const joiner = { server, lagMs, records: new Map(), failed: new Map() };
    this.#readers.set(node, joiner);
    server.onPublish = () => this.#publish(server);
    for (const reader of this.#readers.values()) this.#publish(reader.server);
    if (!this.#options.relaysRecords) return;
    for (const [name, record] of seed?.records ?? []) {
      if (name === node || this.hears(node, name)) continue;
      this.#show(joiner, name, record);
      this.#fail(joiner, name, this.detectionMs);
    }
  }

  /** The others learn at once of a process that has left or crashed, and late of a machine without power. */
  remove(server: Server, how: 'left' | 'crashed' | 'silent'): void {
    const { node } = server.instance;
    this.#readers.delete(node);
    server.onPublish = () => {};
    for (const [name, reader] of this.#readers) {
      if (this.reach(node, name) === undefined) continue;
      if (how === 'left') this.#time.after(reader.lagMs, () => this.#show(reader, node, undefined));
      else this.#fail(reader, node, how === 'crashed' ? reader.lagMs : this.detectionMs);
    }
  }

  /** Replaces the cut. Without names, heals it. */
  cut(names: readonly string[]): void {
    const ended = this.#behindCut;
    const { meetMs } = this.#options;
    this.#behindCut = names;
    if (meetMs && ended.length > 0) {
      this.#endedCuts.add(ended);
      this.#time.after(meetMs, () => this.#endedCuts.delete(ended) && this.#reconnect());
    }
    this.#reconnect();
  }

  /** Lets a server that has yet to start do so behind the cut, if there is one. */
  putBehindCut(name: string): void {
    if (this.isCut) this.#behindCut = [...this.#behindCut, name];
  }

  #reconnect(): void {
    for (const [name, reader] of this.#readers) {
      this.#publish(reader.server);
      for (const other of this.#readers.keys()) {
        const speaker = this.reach(name, other);
        if (speaker === undefined) this.#fail(reader, other, this.detectionMs);
        else if (this.hears(name, other)) this.#revive(reader, speaker);
      }
    }
  }

  /** Gossip says that a server is back before its new record arrives. */
  #revive(reader: Reader, { instance: { node, epoch } }: Server): void {
    const last = reader.failed.get(node);
    if (last?.epoch === epoch && !reader.records.has(node)) this.#show(reader, node, last);
  }

  #publish({ instance }: Server): void {
    for (const [name, reader] of this.#readers) {
      if (name === instance.node || !this.hears(instance.node, name)) continue;
      this.#time.after(reader.lagMs, () => this.#show(reader, instance.node, instance));
    }
  }

  #fail(reader: Reader, node: string, usualMs: number): void {
    const isEarly = this.#options.failingEarly?.includes(Number.parseInt(node.slice(1)));
    const afterMs = isEarly ? usualMs / 3 : usualMs;
    this.#time.after(Math.max(reader.lagMs, afterMs / 2), () => {
      const last = reader.records.get(node);
      const speaker = this.reach(reader.server.instance.node, node);
      if (last === undefined || speaker?.instance.epoch === last.epoch) return;
      const suspect = { ...last, nodeStatus: 'suspect' } as const;
      this.#show(reader, node, suspect);
      this.#time.after(afterMs / 2, () => {
        if (reader.records.get(node) !== suspect) return;
        reader.failed.set(node, { ...last, nodeStatus: 'alive' });
        this.#show(reader, node, undefined);
      });
    });
  }

  #show({ server, records }: Reader, node: string, record: ServiceInstance | undefined): void {
    if (records.get(node) === record) return;
    if (record === undefined) records.delete(node);
    else records.set(node, record);
    server.see([...records.values()]);
  }
}
