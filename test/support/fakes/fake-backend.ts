/** A server of a test: what it has, and whether it answers, is what the test says. */

import type { Backend, Entry, Sink } from '../../../src/backends/backend.ts';

export class FakeServer {
  /** By node and id, as `keyOf` makes it. */
  readonly entries = new Map<string, Entry>();
  readonly #sinks = new Map<Sink, (error: Error) => void>();
  isDown = false;
  downText = (): string => 'no connection';
  /** While this is pending, it answers no write. */
  hang: Promise<void> | undefined;
  /** What it refuses, if anything. */
  refuse: (entry: Entry) => Error | undefined = () => undefined;
  /** Whether `refuse` applies to deletions too. */
  refusesDeletions = false;
  /** What was asked of it, in order. */
  readonly log: string[] = [];

  /** Breaks all connections. */
  fail(): void {
    this.isDown = true;
    this.endWatches();
  }

  /** Ends the watches, as a proxy ends idle connections. */
  endWatches(): void {
    for (const reject of this.#sinks.values()) reject(new Error('cut'));
    this.#sinks.clear();
  }

  set(entry: Entry): void {
    this.entries.set(keyOf(entry), entry);
    for (const sink of this.#sinks.keys()) sink.entry(keyOf(entry), entry);
  }

  delete(key: string): void {
    this.entries.delete(key);
    for (const sink of this.#sinks.keys()) sink.entry(key, undefined);
  }

  connect(): Backend {
    const demandUp = (what: string): void => {
      this.log.push(what);
      if (this.isDown) throw new Error(this.downText());
    };
    return {
      product: 'Fake',
      renewMs: 5_000,
      ownAddress: async () => '10.0.0.1',
      follow: async (sink) => {
        demandUp('follow');
        sink.all(new Map(this.entries));
        sink.current();
        await new Promise((_resolve, reject) => {
          this.#sinks.set(sink, reject);
        });
      },
      put: async (entry) => {
        demandUp(`put ${keyOf(entry)}`);
        if (this.hang !== undefined) await this.hang;
        const refusal = this.refuse(entry);
        if (refusal !== undefined) throw refusal;
        this.set(entry);
      },
      remove: async (entry) => {
        demandUp(`remove ${keyOf(entry)}`);
        if (this.hang !== undefined) await this.hang;
        const refusal = this.refusesDeletions ? this.refuse(entry) : undefined;
        if (refusal !== undefined) throw refusal;
        this.delete(keyOf(entry));
      },
      renew: async (entries) => {
        demandUp('renew');
        return entries.filter((entry) => !this.entries.has(keyOf(entry)));
      },
      audit: async ({ node, epoch, entries, has }) => {
        if (this.isDown) throw new Error(this.downText());
        for (const [key, entry] of this.entries) {
          if (entry.node === node && entry.epoch === epoch && !has(entry.record.id))
            this.delete(key);
        }
        return entries.filter((entry) => {
          const found = this.entries.get(keyOf(entry));
          return found !== entry && (found?.epoch ?? 0) <= epoch;
        });
      },
      close: async () => {
        this.log.push('close');
      },
    };
  }
}

export function keyOf({ node, record }: Pick<Entry, 'node' | 'record'>): string {
  return `${node}/${record.id}`;
}
