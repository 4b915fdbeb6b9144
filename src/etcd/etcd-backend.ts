/** etcd as the server of a registry. All entries of a registry have one lease, and vanish with it. */

import { pathNamesOf } from '../backends/server-options.ts';
import type { Backend, Entry, Sink } from '../backends/backend.ts';
import { unbracketed } from '../checks/tls-options.ts';
import { isLoopback } from '../model/address.ts';
import type { EtcdClient, EtcdHeader, KeyValue } from './etcd-client.ts';
import { isUnknownLease, refusal } from './etcd-client.ts';
import { endpointKey, endpointValue, readEntry, serviceKey, serviceValue } from './etcd-layout.ts';
import type { EtcdPrefixes } from './etcd-layout.ts';

/** Keys that are read at once: etcd answers with 4 MiB at most. */
const pageKeys = 500;

export interface EtcdBackendOptions {
  readonly ttlMs: number;
  readonly prefixes: EtcdPrefixes;
  /** Which services to follow; `undefined`: all. */
  readonly services: readonly string[] | undefined;
}

/** What etcd has, or may have, of a service of this registry. */
interface Written {
  /** The key, and those of former names of the service that may still be there. */
  readonly keys: ReadonlySet<string>;
  readonly lease: string;
}

interface MembersAnswer {
  readonly header: { readonly member_id: string };
  readonly members: readonly { readonly ID: string; readonly peerURLs?: readonly string[] }[];
}

interface RangeAnswer {
  readonly header: EtcdHeader;
  readonly kvs?: readonly KeyValue[];
  readonly more?: boolean;
}

export class EtcdBackend implements Backend {
  readonly product = 'etcd';
  readonly renewMs: number;
  readonly #client: EtcdClient;
  readonly #options: EtcdBackendOptions;
  readonly #ranges: readonly Range[];
  /** By the id of the service. */
  readonly #written = new Map<string, Written>();
  #lease: Promise<string> | undefined;
  /** The cluster that was read last, and its revision. */
  #seen = { cluster: '', revision: 0 };

  constructor(client: EtcdClient, options: EtcdBackendOptions) {
    this.#client = client;
    this.#options = options;
    this.#ranges = rangesOf(options);
    this.renewMs = Math.floor(options.ttlMs / 3);
  }

  /** A member on this machine has the address by which the others reach it; to another one, this machine has its own. */
  async ownAddress(signal: AbortSignal): Promise<string> {
    const local = this.#client.localAddress ?? '';
    if (!isLoopback(local)) return local;
    const answer = await this.#client.ask('cluster/member/list', {}, signal);
    const { header, members } = answer as MembersAnswer;
    const [peer] = members.find(({ ID }) => ID === header.member_id)?.peerURLs ?? [];
    return peer === undefined ? local : unbracketed(new URL(peer).hostname);
  }

  async follow(sink: Sink, signal: AbortSignal): Promise<void> {
    const { prefixes } = this.#options;
    const { entries, revision } = await this.#readAll(sink, signal);
    sink.all(entries);
    sink.current();
    const watches = this.#ranges.map((range, index) => ({
      ...range,
      watch_id: `${index + 1}`,
      start_revision: `${revision + 1}`,
      fragment: true,
    }));
    for await (const answer of this.#client.watch(watches, signal)) {
      const { events = [], canceled, cancel_reason, compact_revision } = answer;
      if (canceled === true) {
        // The next session reads everything again.
        const missed = `changes up to revision ${compact_revision} were compacted`;
        throw new Error(compact_revision === undefined ? cancel_reason : missed);
      }
      for (const { type, kv } of events) {
        const key = textOf(kv.key);
        this.#seen.revision = Math.max(this.#seen.revision, Number(kv.mod_revision));
        sink.entry(key, type === 'DELETE' ? undefined : readKeyValue(prefixes, key, kv));
      }
    }
  }

  async put(entry: Entry, signal: AbortSignal): Promise<void> {
    const { prefixes } = this.#options;
    const { id } = entry.record;
    const key = serviceKey(prefixes, entry);
    const endpoint = endpointValue(entry);
    const pending = (this.#lease ??= this.#grant(signal));
    const lease = await pending;
    const keys = new Set(this.#written.get(id)?.keys);
    keys.delete(key);
    const success = [
      ...[...keys].flatMap((former) => this.#deletions(former)),
      putOf(key, serviceValue(entry), lease),
      endpoint === undefined
        ? deletionOf(endpointKey(prefixes, entry))
        : putOf(endpointKey(prefixes, entry), endpoint, lease),
    ];
    // An answer may be lost after etcd has done it.
    this.#written.set(id, { keys: keys.add(key), lease });
    const answer = await this.#client.send('kv/txn', { success }, signal);
    if (isUnknownLease(answer)) {
      // All entries are gone; the next renewal finds it out.
      if (this.#lease === pending) this.#lease = undefined;
      throw new Error('the lease has run out');
    }
    if (answer.status >= 300) throw refusal('kv/txn', answer);
    this.#written.set(id, { keys: new Set([key]), lease });
  }

  /** Deletes the entry unless it was replaced since it was written or read. */
  async remove(entry: Entry, signal: AbortSignal): Promise<void> {
    const key = serviceKey(this.#options.prefixes, entry);
    const written = this.#written.get(entry.record.id);
    const own = written?.keys.has(key) === true ? written : undefined;
    const condition =
      own === undefined
        ? { target: 'MOD', mod_revision: `${entry.version}` }
        : { target: 'LEASE', lease: own.lease };
    const compare = [{ key: base64(key), ...condition }];
    const success = [...(own?.keys ?? [key])].flatMap((each) => this.#deletions(each));
    await this.#client.ask('kv/txn', { compare, success }, signal);
    if (own !== undefined) this.#written.delete(entry.record.id);
  }

  async renew(entries: readonly Entry[], signal: AbortSignal): Promise<readonly Entry[]> {
    const pending = this.#lease;
    if (pending === undefined) {
      // Any reading that is not `serializable` needs a leader.
      const range = { ...this.#ranges[0], limit: '1', keys_only: true };
      await this.#client.ask('kv/range', range, signal);
      return entries;
    }
    const lease = await pending;
    const answer = await this.#client.ask('lease/keepalive', { ID: lease }, signal);
    // The answer is that of a stream, of which there is one line.
    const { result, error } = answer as { result?: { TTL?: string }; error?: object };
    if (result === undefined) throw new Error(`no lease was renewed: ${JSON.stringify(error)}`);
    const isGone = Number(result.TTL ?? 0) <= 0;
    if (isGone && this.#lease === pending) this.#lease = undefined;
    return entries.filter(({ record }) => isGone || this.#written.get(record.id)?.lease !== lease);
  }

  async close(): Promise<void> {
    const lease = await this.#lease?.catch(() => undefined);
    if (lease !== undefined) {
      // Without an answer it ends by itself.
      const signal = AbortSignal.timeout(closeMsMax);
      await this.#client.ask('lease/revoke', { ID: lease }, signal).catch(() => undefined);
    }
    this.#client.close();
  }

  /** Reads all keys as of one revision. */
  async #readAll(
    sink: Sink,
    signal: AbortSignal,
  ): Promise<{ readonly entries: ReadonlyMap<string, Entry>; readonly revision: number }> {
    const { prefixes } = this.#options;
    const entries = new Map<string, Entry>();
    let revision = 0;
    for (const { key: first, range_end } of this.#ranges) {
      let next: string | undefined = first;
      while (next !== undefined) {
        const request = { key: next, range_end, limit: pageKeys, revision: `${revision}` };
        const answer = (await this.#client.ask('kv/range', request, signal)) as RangeAnswer;
        if (revision === 0) revision = this.#note(answer.header, sink);
        const { kvs = [], more = false } = answer;
        for (const kv of kvs) {
          const key = textOf(kv.key);
          const entry = readKeyValue(prefixes, key, kv);
          if (entry !== undefined) entries.set(key, entry);
        }
        const last = kvs.at(-1);
        next = more && last !== undefined ? after(last.key) : undefined;
      }
    }
    return { entries, revision };
  }

  /** Notes what was read, and reports if the cluster has lost what it knew. */
  #note({ cluster_id: cluster, revision: text }: EtcdHeader, sink: Sink): number {
    const revision = Number(text);
    const { cluster: former, revision: last } = this.#seen;
    if (former !== '' && (cluster !== former || revision < last)) sink.restarted();
    this.#seen = { cluster, revision };
    return revision;
  }

  #grant(signal: AbortSignal): Promise<string> {
    const TTL = `${Math.ceil(this.#options.ttlMs / 1_000)}`;
    const lease = this.#client
      .ask('lease/grant', { TTL }, signal)
      .then((answer) => (answer as { readonly ID: string }).ID);
    lease.catch(() => {
      if (this.#lease === lease) this.#lease = undefined;
    });
    return lease;
  }

  /** Deletes an instance from both layouts. */
  #deletions(key: string): readonly object[] {
    const { services, grpc } = this.#options.prefixes;
    return [deletionOf(key), deletionOf(grpc + key.slice(services.length))];
  }
}

/** How long the end of the lease may take when a registry is closed. */
const closeMsMax = 1_000;

interface Range {
  readonly key: string;
  readonly range_end: string;
}

/** The keys to follow. */
function rangesOf({ prefixes, services }: EtcdBackendOptions): readonly Range[] {
  const below = Object.values(prefixes) as readonly string[];
  if (services === undefined) return below.map(rangeOf);
  return below.flatMap((prefix) =>
    pathNamesOf(services).map((name) => rangeOf(`${prefix}${name}/`)),
  );
}

/** All keys with a prefix that ends with a slash: up to the same one with the character after it. */
function rangeOf(prefix: string): Range {
  return { key: base64(prefix), range_end: base64(`${prefix.slice(0, -1)}0`) };
}

/** The smallest key after this one. */
function after(key: string): string {
  return Buffer.concat([Buffer.from(key, 'base64'), Buffer.of(0)]).toString('base64');
}

function putOf(key: string, value: string, lease: string): object {
  return { request_put: { key: base64(key), value: base64(value), lease } };
}

function deletionOf(key: string): object {
  return { request_delete_range: { key: base64(key) } };
}

function readKeyValue(prefixes: EtcdPrefixes, key: string, kv: KeyValue): Entry | undefined {
  return readEntry(prefixes, key, textOf(kv.value ?? ''), Number(kv.mod_revision));
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}

function textOf(encoded: string): string {
  return Buffer.from(encoded, 'base64').toString();
}
