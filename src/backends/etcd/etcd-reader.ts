/** Reads all services from etcd at one revision, and watches for changes from that revision on. */

import { setTimeout as pauseFor } from 'node:timers/promises';

import type { Entry, Sink } from '../backend.ts';
import { noInstanceReason } from '../entries/entry-json.ts';
import { TooLargeError } from '../transport/http-responses.ts';
import { pathNamesOf } from '../settings/server-options.ts';
import type { EtcdClient, KeyValue, WatchEvent } from './etcd-client.ts';
import { after, rangeOf, textOf } from './etcd-keys.ts';
import type { Range } from './etcd-keys.ts';
import { readEntry } from './etcd-layout.ts';
import type { EtcdPrefixes } from './etcd-layout.ts';
import { EtcdWatch } from './etcd-watch.ts';

/** Maximum number of keys per read. The reader asks for fewer if the response would be too large. */
const pageKeysMax = 500;

/**
 * Maximum number of etcd watches. Each watch needs its own connection. If more watches would be needed, the reader uses
 * just two watches with wide key ranges: one for service records, and one for gRPC endpoints.
 */
const watchesMax = 8;

export interface EtcdReaderOptions {
  readonly ttlMs: number;
  readonly prefixes: EtcdPrefixes;
  /** The services to follow, or `undefined` for all. */
  readonly services: readonly string[] | undefined;
}

export interface RangeResponse {
  readonly header: { readonly revision?: string };
  readonly kvs?: readonly KeyValue[];
  readonly more?: boolean;
}

export class EtcdReader {
  readonly #client: EtcdClient;
  readonly #prefixes: EtcdPrefixes;
  readonly #followed: readonly string[];
  readonly #watched: readonly Range[];
  readonly #verifyMs: number;

  constructor(client: EtcdClient, { prefixes, services, ttlMs }: EtcdReaderOptions) {
    this.#client = client;
    this.#prefixes = prefixes;
    this.#verifyMs = ttlMs / 2;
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

  /** Returns etcd's current revision, by sending a small read. Without a leader, the read fails. */
  async probe(signal: AbortSignal): Promise<number> {
    const range = { key: this.#watched[0]?.key, keys_only: true };
    const { header } = (await this.#client.ask('kv/range', range, signal)) as RangeResponse;
    return Number(header.revision);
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
    const changed = ({ type, kv }: WatchEvent): void => {
      const key = textOf(kv.key);
      if (!this.#followed.some((prefix) => key.startsWith(prefix))) return;
      sink.entry(key, type === 'DELETE' ? undefined : this.#entryOf(kv, sink));
    };
    const watches = this.#watched.map((range) => new EtcdWatch(this.#client, range, revision));
    await Promise.race([
      ...watches.map((watch) => watch.run({ created, changed }, signal)),
      this.#verify(watches, signal),
    ]);
  }

  /** Rejects when one of the watches no longer reports the changes of its range. */
  async #verify(watches: readonly EtcdWatch[], signal: AbortSignal): Promise<never> {
    for (;;) {
      await pauseFor(this.#verifyMs, undefined, { signal });
      const known = Math.max(...watches.map(({ revision }) => revision));
      // Only the renewals decide whether the connection is lost.
      const revision = await this.probe(signal).catch(() => undefined);
      if (revision === undefined) continue;
      if (revision < known) throw new Error('etcd has gone back to an earlier revision');
      await Promise.all(watches.map((watch) => watch.verify(revision, signal)));
    }
  }

  /** Reads a range in pages, at the revision `asOf`. If `asOf` is 0, all pages use the revision of the first page. */
  async *#pages(range: Range, asOf: number, signal: AbortSignal): AsyncGenerator<RangeResponse> {
    let { key } = range;
    let revision = asOf;
    for (let limit = pageKeysMax; ;) {
      const request = { ...range, key, limit, revision: `${revision}` };
      const response = (await this.#client
        .ask('kv/range', request, signal)
        .catch((error: unknown) => {
          if (!(error instanceof TooLargeError) || limit === 1) throw error;
        })) as RangeResponse | undefined;
      if (response === undefined) {
        limit = Math.ceil(limit / 20);
        continue;
      }
      yield response;
      const last = response.kvs?.at(-1);
      if (response.more !== true || last === undefined) return;
      key = after(last.key);
      revision ||= Number(response.header.revision);
    }
  }

  #entryOf({ key: encoded, value = '', mod_revision }: KeyValue, sink: Sink): Entry | undefined {
    const key = textOf(encoded);
    const entry = readEntry(this.#prefixes, key, textOf(value), Number(mod_revision));
    if (entry === undefined) sink.unreadable(key, noInstanceReason);
    return entry ?? undefined;
  }
}
