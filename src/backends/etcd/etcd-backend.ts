/** The backend for etcd. All entries of a registry share one lease, so they vanish when the lease expires. */

import type { Backend, Entry, RequestListener, Sink, Wanted } from '../backend.ts';
import { FullError } from '../transport/connection-error.ts';
import { isOfNewerProcess } from '../entries/entry-json.ts';
import { unbracketed } from '../../system/network/tls-name.ts';
import { isLoopback } from '../../model/addresses/address.ts';
import type { EtcdClient, KeyValue } from './etcd-client.ts';
import { isUnknownLease, refusal } from './etcd-client.ts';
import { base64, deletionOf, putOf, textOf } from './etcd-keys.ts';
import { endpointKey, endpointValue, serviceKey, serviceValue } from './etcd-layout.ts';
import { EtcdReader } from './etcd-reader.ts';
import type { EtcdReaderOptions, RangeResponse } from './etcd-reader.ts';

/** Maximum number of operations in one transaction. This is etcd's default limit. */
const operationsMax = 128;

/** Maximum time to wait for etcd to revoke the lease when the registry closes. */
const closeMsMax = 1_000;

/** What this registry has written, or tried to write, to etcd for one service. */
interface Written {
  /** The service's etcd keys, normally just one. If the service is renamed, its old key stays here until deleted. */
  readonly keys: ReadonlySet<string>;
  readonly lease: string;
}

interface MembersResponse {
  readonly header: { readonly member_id: string };
  readonly members: readonly { readonly ID: string; readonly peerURLs?: readonly string[] }[];
}

interface ReadsResponse {
  readonly responses?: readonly {
    readonly response_range: RangeResponse;
  }[];
}

export class EtcdBackend implements Backend {
  readonly product = 'etcd';
  readonly renewMs: number;
  readonly #client: EtcdClient;
  readonly #options: EtcdReaderOptions;
  readonly #reader: EtcdReader;
  /** The etcd keys that were written for each service, indexed by service id. */
  readonly #written = new Map<string, Written>();
  /** The ids of the services that could not be deleted. */
  readonly #undeleted = new Set<string>();
  #lease: Promise<string> | undefined;

  constructor(client: EtcdClient, options: EtcdReaderOptions) {
    this.#client = client;
    this.#options = options;
    this.#reader = new EtcdReader(client, options);
    this.renewMs = Math.floor(options.ttlMs / 3);
  }

  /**
   * Returns this machine's address. If etcd runs on this machine, the address is the host in etcd's peer URL. Otherwise
   * the address is the local address of the connection to etcd.
   */
  async ownAddress(signal: AbortSignal): Promise<string> {
    const local = this.#client.localAddress ?? '';
    if (!isLoopback(local)) return local;
    const response = await this.#client.ask('cluster/member/list', {}, signal);
    const { header, members } = response as MembersResponse;
    const [peer] = members.find(({ ID }) => ID === header.member_id)?.peerURLs ?? [];
    return peer === undefined ? local : unbracketed(new URL(peer).hostname);
  }

  listen(listener: RequestListener): void {
    this.#client.listen(listener);
  }

  follow(sink: Sink, signal: AbortSignal): Promise<void> {
    return this.#reader.follow(sink, signal);
  }

  async put(entry: Entry, signal: AbortSignal): Promise<void> {
    const isPut = (await this.#put(entry, signal)) || (await this.#put(entry, signal));
    if (!isPut) throw new Error('a new lease expired immediately');
  }

  /** Writes an entry. Returns false if the lease has expired. The next attempt then gets a new lease. */
  async #put(entry: Entry, signal: AbortSignal): Promise<boolean> {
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
    // Record the key before sending the request. Even if the response is lost, etcd may have stored the key, and
    // `remove` must then know about that key.
    this.#written.set(id, { keys: keys.add(key), lease });
    const response = await this.#client.send('kv/txn', { success }, signal);
    if (isUnknownLease(response)) {
      // The lease has expired, so etcd has deleted all entries of this registry. The next `renew` reports them as lost.
      if (this.#lease === pending) this.#lease = undefined;
      return false;
    }
    if (response.status >= 300) throw refusal('kv/txn', response);
    this.#written.set(id, { keys: new Set([key]), lease });
    this.#undeleted.delete(id);
    return true;
  }

  /** Deletes the entry, unless another process has overwritten it in the meantime. */
  async remove(entry: Entry, signal: AbortSignal): Promise<void> {
    const key = serviceKey(this.#options.prefixes, entry);
    const written = this.#written.get(entry.record.id);
    const own = written?.keys.has(key) === true ? written : undefined;
    const condition =
      own === undefined
        ? { target: 'MOD', mod_revision: `${entry.version}` }
        : { target: 'LEASE', lease: own.lease };
    const compare = [{ key: base64(key), ...condition }];
    const keys = [...(own?.keys ?? [key])].flatMap((each) => this.#bothKeys(each));
    if (own !== undefined) this.#undeleted.add(entry.record.id);
    try {
      await this.#client.ask('kv/txn', { compare, success: keys.map(deletionOf) }, signal);
    } catch (error) {
      if (!(error instanceof FullError) || own === undefined) throw error;
      for (const each of keys) await this.#deleteAlone(each, own.lease, signal);
    }
    if (own === undefined) return;
    this.#written.delete(entry.record.id);
    this.#undeleted.delete(entry.record.id);
  }

  /** Deletes a key of this lease without a transaction. A full etcd 3.4.16 refuses even those that only delete. */
  async #deleteAlone(key: string, lease: string, signal: AbortSignal): Promise<void> {
    const range = { key: base64(key) };
    const { kvs } = (await this.#client.ask('kv/range', range, signal)) as RangeResponse;
    if (kvs?.[0]?.lease === lease) await this.#client.ask('kv/deleterange', range, signal);
  }

  async renew(entries: readonly Entry[], signal: AbortSignal): Promise<readonly Entry[]> {
    const pending = this.#lease;
    // The write that has asked for a lease reports the failure.
    const lease = await pending?.catch(() => undefined);
    // Before 3.5.28 and 3.6.9, etcd renews leases even for a user who may not delete their keys. Only expiry removes these keys.
    const isUnwanted = entries.length === 0 && this.#undeleted.size > 0;
    if (lease === undefined || isUnwanted) {
      await this.#reader.probe(signal);
      return entries;
    }
    const response = await this.#client.ask('lease/keepalive', { ID: lease }, signal);
    // `keepalive` is a streaming method, so etcd wraps the response in a `result` object.
    const { result } = response as { readonly result?: { readonly TTL?: string } };
    const isGone = Number(result?.TTL ?? 0) <= 0;
    if (isGone && this.#lease === pending) this.#lease = undefined;
    return entries.filter(({ record }) => isGone || this.#written.get(record.id)?.lease !== lease);
  }

  async audit({ entries, has }: Wanted, signal: AbortSignal): Promise<readonly Entry[]> {
    const lease = await this.#lease?.catch(() => undefined);
    if (lease === undefined) return [];
    const { prefixes } = this.#options;
    const response = await this.#client.ask('lease/timetolive', { ID: lease, keys: true }, signal);
    const leased = ((response as { readonly keys?: readonly string[] }).keys ?? []).map(textOf);
    const wanted = entries.flatMap((entry) => this.#bothKeys(serviceKey(prefixes, entry)));
    const found = await this.#read([...new Set([...leased, ...wanted])], signal);
    for (const id of this.#written.keys()) if (!has(id)) this.#written.delete(id);
    await this.#deleteStrays(
      [...found.values()].filter((kv) => kv.lease === lease),
      signal,
    );
    const isStored = (key: string, value: string | undefined): boolean => {
      const kv = found.get(key);
      if (kv === undefined || value === undefined) return kv === value;
      return kv.lease === lease && kv.value === base64(value);
    };
    return entries.filter((entry) => {
      const key = serviceKey(prefixes, entry);
      const isRight =
        isStored(key, serviceValue(entry)) &&
        isStored(endpointKey(prefixes, entry), endpointValue(entry));
      return !isRight && !isOfNewerProcess(textOf(found.get(key)?.value ?? ''), entry);
    });
  }

  async close(): Promise<void> {
    const lease = await this.#lease?.catch(() => undefined);
    if (lease !== undefined) {
      // An error is ignored, because the lease expires by itself anyway.
      const signal = AbortSignal.timeout(closeMsMax);
      await this.#client.ask('lease/revoke', { ID: lease }, signal).catch(() => undefined);
    }
    this.#client.close();
  }

  async #read(keys: readonly string[], signal: AbortSignal): Promise<Map<string, KeyValue>> {
    const found = new Map<string, KeyValue>();
    for (let at = 0; at < keys.length; at += operationsMax) {
      const part = keys.slice(at, at + operationsMax);
      const success = part.map((key) => ({ request_range: { key: base64(key) } }));
      const response = (await this.#client.ask('kv/txn', { success }, signal)) as ReadsResponse;
      for (const { response_range } of response.responses ?? []) {
        for (const kv of response_range.kvs ?? []) found.set(textOf(kv.key), kv);
      }
    }
    return found;
  }

  /** Deletes unused keys that are attached to this registry's lease. Skips keys that changed after they were read. */
  async #deleteStrays(leased: readonly KeyValue[], signal: AbortSignal): Promise<void> {
    const written = [...this.#written.values()].flatMap(({ keys }) => [...keys]);
    const wanted = new Set(written.flatMap((key) => this.#bothKeys(key)));
    for (const { key, mod_revision } of leased.filter((kv) => !wanted.has(textOf(kv.key)))) {
      const compare = [{ key, target: 'MOD', mod_revision }];
      await this.#client.ask('kv/txn', { compare, success: [deletionOf(textOf(key))] }, signal);
    }
  }

  #grant(signal: AbortSignal): Promise<string> {
    const TTL = `${Math.ceil(this.#options.ttlMs / 1_000)}`;
    const lease = this.#client
      .ask('lease/grant', { TTL }, signal)
      .then((response) => (response as { readonly ID: string }).ID);
    lease.catch(() => {
      if (this.#lease === lease) this.#lease = undefined;
    });
    return lease;
  }

  /** Returns the operations that delete an instance's full record and its gRPC endpoint. */
  #deletions(key: string): readonly object[] {
    return this.#bothKeys(key).map(deletionOf);
  }

  /** Returns an instance's key and the key of its gRPC endpoint. */
  #bothKeys(key: string): readonly string[] {
    const { services, grpc } = this.#options.prefixes;
    return [key, grpc + key.slice(services.length)];
  }
}
