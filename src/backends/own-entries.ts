/**
 * Writes the services of this registry to the server: one request after another for each of them, the latest
 * state wins. What could not be written, or was lost by the server, is written as soon as it answers.
 * An audit finds what the server has otherwise, such as after it was restored from a backup.
 */

import type { CommandResult } from '../core/output.ts';
import { reasonOf } from '../model/check-result.ts';
import { FolkmootError } from '../model/error.ts';
import { nodeRecordService } from '../model/service.ts';
import type { CheckOutput, ServiceRecord } from '../model/service.ts';
import type { NodeLogger } from '../node/logger.ts';
import { decodeServiceRecord } from '../wire/service-record.ts';
import type { Backend, Entry } from './backend.ts';
import type { ServerView } from './server-view.ts';

export interface OwnEntriesOptions {
  readonly backend: Backend;
  readonly view: ServerView;
  readonly log: NodeLogger;
  /** The name of this registry, when it was opened, and its address. */
  readonly node: string;
  readonly epoch: number;
  address(this: void): string;
  /** What the checks of a service said last. */
  outputs(this: void, id: string): Promise<readonly CheckOutput[]>;
  /** The signal of the present session; `undefined` while the connection is lost. */
  session(this: void): AbortSignal | undefined;
}

interface Own {
  readonly id: string;
  /** What the server is to have; `null`: nothing. */
  record: ServiceRecord | null;
  /** Increases with each change of `record`. */
  version: number;
  /** The version that the server has; 0: none, as far as is known. */
  written: number;
  /** What was written last, for renewals and the deletion. */
  entry: Entry | undefined;
  /** Whether it was seen on the server since it was written. */
  isSeen: boolean;
  /** Whether a newer process of the same name has the entry. */
  isTaken: boolean;
  writing: Promise<void> | undefined;
}

export class OwnEntries {
  readonly #options: OwnEntriesOptions;
  readonly #byId = new Map<string, Own>();
  #version = 0;

  constructor(options: OwnEntriesOptions) {
    this.#options = options;
  }

  /**
   * Writes an encoded record, or deletes it (`null`). Fails only if the server refuses it: while the connection
   * is lost, the change waits.
   */
  async put(id: string, body: Uint8Array | null): Promise<CommandResult> {
    const own = this.#own(id);
    const before = own.record;
    this.#version += 1;
    own.record = body === null ? null : this.#decoded(id, body);
    own.version = this.#version;
    this.#show(own);
    try {
      await this.#write(own);
      return { ok: true, value: { kind: 'put-services', version: own.version, complete: true } };
    } catch (error) {
      if (!FolkmootError.is(error)) throw error;
      // The registrar puts the former record again, if there was one.
      if (before === null) this.#forget(own);
      return { ok: false, error: error.toRecord() };
    }
  }

  /**
   * Renews the lease, and notes what the server has lost with it.
   *
   * @throws the error of a lost connection.
   */
  async renew(signal: AbortSignal): Promise<void> {
    const entries = this.#entries((own) => own.written > 0);
    this.#unwrite(await this.#options.backend.renew(entries, signal));
  }

  /** Writes what the server lacks. Logs what fails. */
  async flush(): Promise<void> {
    await Promise.all([...this.#byId.values()].map((own) => this.#writeLater(own)));
  }

  /** Compares what the server has with what is wanted, and puts it right. Logs what fails. */
  async audit(signal: AbortSignal): Promise<void> {
    const { backend, node, epoch, log } = this.#options;
    const entries = this.#entries((own) => own.written === own.version);
    const has = (id: string): boolean => this.#byId.has(id);
    try {
      const wrong = this.#unwrite(await backend.audit({ node, epoch, entries, has }, signal));
      if (wrong.length === 0) return;
      const text = `${backend.product} has lost or changed services, which are registered again`;
      log.warn({ id: wrong[0]?.id, services: wrong.length }, text);
      await Promise.all(wrong.map((own) => this.#writeLater(own)));
    } catch (error) {
      // Renewals decide whether the connection is lost.
      const text = `the services of this registry could not be read back from ${backend.product}`;
      if (!signal.aborted) log.warn({ reason: reasonOf(error) }, text);
    }
  }

  /** Deletes what former processes of the same name have left. What cannot be deleted vanishes by its lease. */
  async removeFormerLife(): Promise<void> {
    const { session, node } = this.#options;
    const signal = session();
    if (signal !== undefined) await this.#removeLeft((entry) => entry.node === node, signal);
  }

  /** Called when the server's entries under the name of this registry have changed. */
  seen(): void {
    const entries = this.#options.view.ownEntries();
    for (const own of this.#byId.values()) {
      if (own.record !== null) this.#seen(own, entries.get(own.id));
    }
  }

  /** The entries that were last written of the services that this registry offers. */
  #entries(isWritten: (own: Own) => boolean): readonly Entry[] {
    return [...this.#byId.values()]
      .filter((own) => own.record !== null && !own.isTaken && isWritten(own))
      .flatMap(({ entry }) => entry ?? []);
  }

  /** Marks entries as not written, unless they were replaced meanwhile. */
  #unwrite(entries: readonly Entry[]): readonly Own[] {
    return entries.flatMap((entry) => {
      const own = this.#byId.get(entry.record.id);
      if (own?.entry !== entry || own.record === null) return [];
      own.written = 0;
      return own;
    });
  }

  #seen(own: Own, entry: Entry | undefined): void {
    const { epoch, log, node } = this.#options;
    const { id } = own;
    if (entry !== undefined && entry.epoch > epoch) {
      if (!own.isTaken)
        log.warn(
          { id, node },
          'a newer process of the same name has registered this service: give each process a name of its own',
        );
      own.isTaken = true;
    } else if (entry?.epoch === epoch) {
      own.isSeen = true;
      own.isTaken = false;
    } else if (entry === undefined && (own.isSeen || own.isTaken)) {
      // Somebody has deleted it, or its lease ran out while this process did not run.
      own.isSeen = false;
      own.isTaken = false;
      own.written = 0;
      void this.#writeLater(own);
    }
  }

  #own(id: string): Own {
    const known = this.#byId.get(id);
    if (known !== undefined) return known;
    const own: Own = {
      id,
      record: null,
      version: 0,
      written: 0,
      entry: undefined,
      isSeen: false,
      isTaken: false,
      writing: undefined,
    };
    this.#byId.set(id, own);
    return own;
  }

  #decoded(id: string, body: Uint8Array): ServiceRecord {
    const record = decodeServiceRecord(id, body);
    if (record === undefined) throw new Error(`${id} cannot be decoded`); // It was encoded just before.
    return record.address === '' ? { ...record, address: this.#options.address() } : record;
  }

  #show({ id, record, version }: Own): void {
    const known = record === null ? undefined : { id, version, time: 0, record };
    this.#options.view.setOwn(id, known);
  }

  #forget(own: Own): void {
    own.record = null;
    this.#show(own);
    this.#byId.delete(own.id);
  }

  /** As `#write`, for changes that nobody waits for. */
  async #writeLater(own: Own): Promise<void> {
    try {
      await this.#write(own);
    } catch (error) {
      const { log, backend } = this.#options;
      log.warn({ id: own.id, reason: reasonOf(error) }, `${backend.product} refuses a service`);
    }
  }

  async #write(own: Own): Promise<void> {
    own.writing ??= this.#writeAll(own).finally(() => {
      own.writing = undefined;
    });
    return own.writing;
  }

  /** Writes until the server has the latest version. Throws if that is refused. */
  async #writeAll(own: Own): Promise<void> {
    while (own.written !== own.version) {
      const { version } = own;
      const signal = this.#options.session();
      if (signal === undefined) return;
      try {
        await this.#writeOne(own, signal);
        own.written = version;
      } catch (error) {
        // It is tried again at the next renewal, which finds out whether the connection is lost.
        if (!FolkmootError.is(error)) return this.#noteFailure(own, signal, error);
        if (own.version === version) throw error;
      }
    }
    if (own.record === null) this.#byId.delete(own.id);
  }

  #noteFailure({ id }: Own, signal: AbortSignal, error: unknown): void {
    if (signal.aborted) return;
    const { log, backend } = this.#options;
    const reason = reasonOf(error);
    log.warn({ id, reason }, `a service could not be written to ${backend.product} yet`);
  }

  async #writeOne(own: Own, signal: AbortSignal): Promise<void> {
    const { backend, node, epoch, outputs } = this.#options;
    const { record, version, id } = own;
    if (record === null) {
      if (own.entry !== undefined && !own.isTaken) await backend.remove(own.entry, signal);
      return;
    }
    // A server knows no nodes: what their checks say is in the record of each service.
    if (record.service === nodeRecordService) return;
    const lease = { isAlive: true, ttlMs: 3 * backend.renewMs };
    const entry = { node, record, epoch, version, ...lease, outputs: await outputs(id) };
    own.isSeen = false;
    own.entry = entry;
    await backend.put(entry, signal);
    // Only now, so that the service is never missing.
    await this.#removeFormer(record, signal);
  }

  /** Deletes what a former process has left at the address that this service has now, so that it is not there twice. */
  async #removeFormer(record: ServiceRecord, signal: AbortSignal): Promise<void> {
    const { service, address, port, id } = record;
    // Without a port, several living processes can offer a service at one address.
    if (port === 0) return;
    await this.#removeLeft(({ record: other, node }) => {
      const isReplaced = node === this.#options.node && other.id === id;
      const isHere = other.service === service && other.address === address && other.port === port;
      return isHere && !isReplaced;
    }, signal);
  }

  /** Never fails a registration: another user may own what is left, and it vanishes by its lease. */
  async #removeLeft(isLeft: (entry: Entry) => boolean, signal: AbortSignal): Promise<void> {
    const { backend, view, log } = this.#options;
    for (const { key, entry } of view.leftBy(isLeft)) {
      try {
        await backend.remove(entry, signal);
        view.entry(key, undefined);
      } catch (error) {
        const reason = reasonOf(error);
        log.info({ key, reason }, 'a service of a former process could not be deregistered');
        if (!FolkmootError.is(error)) return;
      }
    }
  }
}
