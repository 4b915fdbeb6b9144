/** Reads all services from etcd at one revision, and watches for changes from that revision on. */

import type { Entry, Sink } from '../backend.ts';
import { noInstanceReason } from '../entry-json.ts';
import { TooLargeError } from '../http-servers.ts';
import { pathNamesOf } from '../server-options.ts';
import { cancellation } from './etcd-client.ts';
import type { EtcdClient, KeyValue } from './etcd-client.ts';
import { after, rangeOf, textOf } from './etcd-keys.ts';
import type { Range } from './etcd-keys.ts';
import { readEntry } from './etcd-layout.ts';
import type { EtcdPrefixes } from './etcd-layout.ts';

/** Maximum number of keys per read. The reader asks for fewer if the response would be too large. */
const pageKeysMax = 500;

/**
 * Maximum number of etcd watches. Each watch needs its own connection. If more watches would be needed, the reader uses
 * just two watches with wide key ranges: one for service records, and one for gRPC endpoints.
 */
const watchesMax = 8;

export interface EtcdReaderOptions {
  readonly prefixes: EtcdPrefixes;
  /** The services to follow, or `undefined` for all. */
  readonly services: readonly string[] | undefined;
}

interface RangeAnswer {
  readonly header: { readonly revision?: string };
  readonly kvs?: readonly KeyValue[];
  readonly more?: boolean;
}

export class EtcdReader {
  readonly #client: EtcdClient;
  readonly #prefixes: EtcdPrefixes;
  readonly #followed: readonly string[];
  readonly #watched: readonly Range[];

  constructor(client: EtcdClient, { prefixes, services }: EtcdReaderOptions) {
    this.#client = client;
    this.#prefixes = prefixes;
    const below = services === undefined ? [''] : pathNamesOf(services).map((name) => `${name}/`);
    below.sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
    const layouts = [prefixes.services, prefixes.grpc];
    this.#followed = layouts.flatMap((prefix) => below.map((name) => prefix + name));
    // Find the prefix whose key range ends last. That prefix might not be the last in sort order. For example, `a/`
    // sorts before `a/b/`, but the range of `a/` ends after the range of `a/b/`.
    const last = below.find((name) => below.at(-1)?.startsWith(name));
    this.#watched =
      this.#followed.length <= watchesMax
        ? this.#followed.map((prefix) => rangeOf(prefix))
        : layouts.map((prefix) => rangeOf(`${prefix}${below[0]}`, `${prefix}${last}`));
  }

  /** Checks that etcd has a leader, by sending a small read. Without a leader, the read fails. */
  async probe(signal: AbortSignal): Promise<void> {
    const range = { key: this.#watched[0]?.key, keys_only: true };
    await this.#client.ask('kv/range', range, signal);
  }

  async follow(sink: Sink, signal: AbortSignal): Promise<void> {
    const entries = new Map<string, Entry>();
    let revision = 0;
    for (const prefix of this.#followed) {
      for await (const { header, kvs = [] } of this.#pages(rangeOf(prefix), revision, signal)) {
        revision ||= Number(header.revision);
        for (const kv of kvs) {
          const entry = this.#entryOf(kv, sink);
          if (entry !== undefined) entries.set(textOf(kv.key), entry);
        }
      }
    }
    sink.all(entries);
    let waiting = this.#watched.length;
    const created = (): void => {
      waiting -= 1;
      if (waiting === 0) sink.current();
    };
    await Promise.race(
      this.#watched.map((range) => {
        const watch = { ...range, start_revision: `${revision + 1}`, fragment: true };
        return this.#watch(watch, { sink, created }, signal);
      }),
    );
  }

  async #watch(
    watch: object,
    { sink, created }: { readonly sink: Sink; readonly created: () => void },
    signal: AbortSignal,
  ): Promise<void> {
    for await (const answer of this.#client.watch(watch, signal)) {
      // It is safe to throw here, because the registry then reconnects and reads everything again.
      if (answer.canceled === true) throw cancellation(answer);
      if (answer.created === true) created();
      for (const { type, kv } of answer.events ?? []) {
        const key = textOf(kv.key);
        if (!this.#followed.some((prefix) => key.startsWith(prefix))) continue;
        sink.entry(key, type === 'DELETE' ? undefined : this.#entryOf(kv, sink));
      }
    }
  }

  /** Reads a range in pages, at the revision `asOf`. If `asOf` is 0, all pages use the revision of the first page. */
  async *#pages(range: Range, asOf: number, signal: AbortSignal): AsyncGenerator<RangeAnswer> {
    let { key } = range;
    let revision = asOf;
    for (let limit = pageKeysMax; ;) {
      const request = { ...range, key, limit, revision: `${revision}` };
      const answer = (await this.#client
        .ask('kv/range', request, signal)
        .catch((error: unknown) => {
          if (!(error instanceof TooLargeError) || limit === 1) throw error;
        })) as RangeAnswer | undefined;
      if (answer === undefined) {
        limit = Math.ceil(limit / 20);
        continue;
      }
      yield answer;
      const last = answer.kvs?.at(-1);
      if (answer.more !== true || last === undefined) return;
      key = after(last.key);
      revision ||= Number(answer.header.revision);
    }
  }

  #entryOf({ key: encoded, value = '', mod_revision }: KeyValue, sink: Sink): Entry | undefined {
    const key = textOf(encoded);
    const entry = readEntry(this.#prefixes, key, textOf(value), Number(mod_revision));
    if (entry === undefined) sink.unreadable(key, noInstanceReason);
    return entry ?? undefined;
  }
}
