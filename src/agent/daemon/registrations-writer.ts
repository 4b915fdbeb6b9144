/** Keeps the registrations file up to date. Stores each new status of a check before the status is published. */

import { filter } from 'rxjs';

import { Deferred } from '../../utils/deferred.ts';
import { errorCode } from '../../utils/error-message.ts';
import type { PendingResult } from '../../model/checks/pending-result.ts';
import type { FolkmootNode } from '../../node/api.ts';
import { internalsOf } from '../../node/internals.ts';
import type { NodeLogger } from '../../node/logger.ts';
import type { ServiceInstance } from '../../registry/api.ts';
import { isUndone } from '../../registry/own-services/saved-service.ts';
import type { ServiceChanges } from '../../registry/view/service-index.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';
import { within } from '../../system/time/within.ts';
import { withResults } from './stored-services.ts';
import type { StoredService } from './stored-services.ts';
import type { RegistrationsFile } from './registrations-file.ts';
import { Saver } from './saver.ts';

/**
 * Maximum time for which a call that changes no status and no definition waits for the disk. A client sends its next
 * heartbeat only after the reply, so a longer wait could let the TTL of a healthy service expire.
 */
const minorChangeMsMax = 1_000;

export interface WriterSetting {
  readonly node: FolkmootNode;
  readonly registry: ServiceRegistry;
  readonly file: RegistrationsFile;
  readonly log: NodeLogger;
  /** Returns the services with their published statuses. */
  readonly present: () => readonly StoredService[];
}

export class RegistrationsWriter {
  readonly #setting: WriterSetting;
  readonly #saver: Saver;
  readonly #started = new Deferred();
  /** The new statuses that are not published yet. */
  #pending: readonly PendingResult[] = [];
  #stored: readonly StoredService[] = [];
  /** What a restart would restore. */
  #onDisk: readonly StoredService[] = [];
  #isClosed = false;

  /** Create the writer before the first check is registered, so that no result is published without being stored. */
  constructor(setting: WriterSetting) {
    const { node, file, log } = setting;
    this.#setting = setting;
    this.#saver = new Saver(
      file.path,
      async () => {
        const services = this.#toStore();
        await file.save(services, { isLast: this.#isClosed });
        this.#onDisk = services;
      },
      log,
    );
    internalsOf(node).shortages.watchFile(file.path, () => this.#saver.fault);
    void this.#storeResults(); // Never rejects.
  }

  /** Starts writing. Call this method only when all services are restored. Resolves after the first write. */
  async start(): Promise<void> {
    const { node, registry, file, present } = this.#setting;
    const saver = this.#saver;
    this.#stored = present();
    this.#onDisk = this.#stored;
    registry.own.unstored = (change) =>
      saver.fault !== undefined && isUndone(change, this.#onDisk, present())
        ? saver.fault
        : undefined;
    registry.own.registrations.onChange = async (change) => {
      if (change === 'renewal') saver.soon();
      else await (change === 'minor' ? within(minorChangeMsMax, saver.now()) : saver.now());
    };
    // A status is published without being stored if the disk is too slow. Store it afterwards.
    registry.changed$
      .pipe(filter((changes) => hasNewStatus(changes, node.name)))
      .subscribe(() => void saver.now()); // `now()` never rejects.
    this.#started.resolve();
    // Rewrite the file, to remove the services that were not restored. A later start must ignore them.
    if (file.exists || this.#stored.length > 0) await saver.now();
  }

  /** Writes any pending change, and moves the logged changes into the file. Never rejects. */
  close(): Promise<void> {
    this.#isClosed = true;
    if (this.#setting.file.usesLog) void this.#saver.now(); // Never rejects.
    return this.#saver.close();
  }

  #toStore(): readonly StoredService[] {
    const { node, present } = this.#setting;
    const services = withResults(present(), this.#pending, Date.now());
    if (node.state === 'alive') this.#stored = services;
    else {
      // Once the node starts to leave, update the file only to remove deregistered services. Leaving resets the
      // statuses of the checks, and the file must keep the earlier statuses.
      const ids = new Set(services.map(({ input }) => input.id));
      this.#stored = this.#stored.filter(({ input }) => ids.has(input.id));
    }
    return this.#stored;
  }

  /** Fetches the results that the registrar holds back, stores them, and has them published. Ends with the node. */
  async #storeResults(): Promise<void> {
    const { node, log } = this.#setting;
    const { commands, runtime } = internalsOf(node);
    for (;;) {
      try {
        await commands.admit('store the results of checks', undefined);
        const reply = await runtime.registrar({ kind: 'take-results' });
        if (!reply.ok) return;
        this.#pending = reply.held ?? [];
        await this.#started.promise;
        await this.#saver.now();
        await runtime.registrar({ kind: 'release-results' });
      } catch (error) {
        // After a crash of the worker thread, go on with the next thread.
        if (errorCode(error) === 'ERR_WORKER' && node.state !== 'shutdown') continue;
        const text = 'the results of checks are no longer stored before they are published';
        if (node.state === 'alive') log.warn({ err: error }, text);
        return;
      } finally {
        // The published status can differ from the stored one, for example if the check was replaced meanwhile.
        if (this.#pending.length > 0) void this.#saver.now();
        this.#pending = [];
      }
    }
  }
}

/** Whether the changes include a new status for any health check of the node named `self`. */
function hasNewStatus(services: ServiceChanges, self: string): boolean {
  const statuses = ({ checks }: ServiceInstance): string =>
    checks.map(({ status }) => status).join();
  return [...services.values()].some((changes) =>
    changes.some(
      ({ before, now }) =>
        now?.node === self && before !== undefined && statuses(before) !== statuses(now),
    ),
  );
}
