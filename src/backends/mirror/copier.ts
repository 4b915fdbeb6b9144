/** Writes the latest state of each copied service to a mirror's target registry, and retries failed writes. */

import { isDeepStrictEqual } from 'node:util';

import type { ServiceInput, ServiceInstance } from '../../registry/api.ts';
import type { CheckStatus } from '../../model/services/service.ts';
import { endpointKey } from '../../registry/comparison.ts';
import { reasonOf } from '../../model/checks/check-result.ts';
import type { OfferedCopy, CopyWriter } from './copy-writer.ts';

/** The default for {@link CopyWriter.writesMax}. */
export const writesMax = 16;

/** The interval for reporting unchanged check results again, so that the copied TTL checks never expire. */
const reportAgainMs = 24 * 60 * 60 * 1_000;

interface Registered {
  readonly offer: OfferedCopy;
  /** The copied service as it was last written to the target registry, with the last reported check statuses. */
  readonly input: ServiceInput;
  /** The JSON of `input`. Comparing texts is several times quicker, and each round compares all copies. */
  readonly text: string;
  /** When the results of all the service's health checks were last reported to the target registry. */
  readonly reportedAt: number;
  /**
   * A write that is not confirmed yet: a new service definition, or `null` for a deregistration. Even a failed write
   * may have been applied, so the target registry may differ from `input` while this field is set.
   */
  readonly pending?: ServiceInput | null;
}

export interface CopierOptions {
  readonly writer: CopyWriter;
  now(this: void): number;
  warn(this: void, text: string): void;
}

export class Copier {
  readonly #options: CopierOptions;
  readonly #registered = new Map<string, Registered>();
  /** The reason for each failed write, keyed by the id of the copied service. */
  #failures: ReadonlyMap<string, string> = new Map();
  #wanted: ReadonlyMap<string, ServiceInput> = new Map();
  #orphans: ReadonlyMap<string, string> = new Map();
  #writing: Promise<void> | undefined;
  /** The round that follows the one in progress. */
  #next: Promise<void> | undefined;

  constructor(options: CopierOptions) {
    this.#options = options;
  }

  get size(): number {
    return this.#registered.size;
  }

  /**
   * Writes the `wanted` service copies to the target registry, and removes this mirror's other copies. Resolves when
   * each write has been tried. The next call retries failed writes.
   *
   * `orphans` are the copies of dead mirrors. A new copy may take the room of the one at its endpoint.
   * New copies are written in the order of `wanted`.
   */
  async keep(
    wanted: ReadonlyMap<string, ServiceInput>,
    orphans: readonly ServiceInstance[] = [],
  ): Promise<void> {
    this.#orphans = new Map(orphans.map((copy) => [endpointKey(copy), copy.id]));
    this.#wanted = wanted;
    return this.#round();
  }

  /** Returns those of the `wanted` copies that the target registry already has from this mirror. */
  existing(wanted: ReadonlyMap<string, ServiceInput>): ReadonlyMap<string, ServiceInput> {
    const exists = (id: string): boolean =>
      this.#registered.has(id) && this.#registered.get(id)?.pending !== null;
    return new Map([...wanted].filter(([id]) => exists(id)));
  }

  /** Resolves after a round that begins now or later. Under steady changes, there is no last round to wait for. */
  #round(): Promise<void> {
    if (this.#writing === undefined) {
      this.#writing = this.#write().finally(() => {
        this.#writing = undefined;
      });
      return this.#writing;
    }
    this.#next ??= this.#writing.then(() => {
      this.#next = undefined;
      return this.#round();
    });
    return this.#next;
  }

  async #write(): Promise<void> {
    const failures = new Map<string, string>();
    const ids = this.#dueIds();
    // The concurrent loops share one iterator, so no id is written twice at a time.
    await Promise.all(
      Array.from({ length: this.#options.writer.writesMax ?? writesMax }, async () => {
        for (const id of ids) {
          const reason = await this.#writeOne(id);
          if (reason !== undefined) failures.set(id, reason);
        }
      }),
    );
    this.#warnOf(failures);
    this.#failures = failures;
  }

  /** The ids of one round. Thousands of new copies take a while, so later changes to existing ones overtake them. */
  *#dueIds(): Generator<string> {
    let wanted = this.#wanted;
    const fresh = [...wanted.keys()].filter((id) => !this.#registered.has(id));
    yield* [...this.#registered]
      .filter(([id, one]) => one.pending !== undefined || this.#isOutdated(id, one))
      .map(([id]) => id);
    for (const next of fresh) {
      if (wanted !== this.#wanted) {
        wanted = this.#wanted;
        // A pending write is in flight, or has failed and waits for the next round.
        for (const [id, one] of this.#registered)
          if (one.pending === undefined && this.#isOutdated(id, one)) yield id;
      }
      yield next;
    }
  }

  #isOutdated(id: string, { input, text, reportedAt }: Registered): boolean {
    const wanted = this.#wanted.get(id);
    if (this.#options.now() - reportedAt >= reportAgainMs) return true;
    return wanted !== input && JSON.stringify(wanted) !== text;
  }

  /** Writes or deregisters one copied service. Resolves to the reason for a failure, or to `undefined` on success. */
  async #writeOne(id: string): Promise<string | undefined> {
    const input = this.#wanted.get(id);
    const registered = this.#registered.get(id);
    // An update cannot change the service name, so such a copy is registered anew.
    const isRenamed = registered !== undefined && registered.input.service !== input?.service;
    try {
      // Always finish a deregistration that has started. If the service is wanted again, register it afterwards.
      if (input === undefined || isRenamed || registered?.pending === null)
        await this.#deregister(id);
      if (input !== undefined) await this.#put(id, input);
      return undefined;
    } catch (error) {
      return reasonOf(error);
    }
  }

  async #deregister(id: string): Promise<void> {
    const registered = this.#registered.get(id);
    if (registered === undefined) return;
    this.#registered.set(id, { ...registered, pending: null });
    await registered.offer.deregister();
    this.#registered.delete(id);
  }

  async #put(id: string, input: ServiceInput): Promise<void> {
    const { writer, now } = this.#options;
    const registered = this.#registered.get(id);
    const text = JSON.stringify(input);
    if (registered === undefined) {
      const orphan = this.#orphans.get(endpointKey({ address: '', port: 0, ...input }));
      const offer = await writer.register(input, orphan);
      this.#registered.set(id, { offer, input, text, reportedAt: now() });
      return;
    }
    const { offer, pending, reportedAt } = registered;
    const isDue = pending !== undefined || now() - reportedAt >= reportAgainMs;
    this.#registered.set(id, { ...registered, pending: { ...pending, ...input } });
    await change(registered, input, isDue);
    this.#registered.set(id, { offer, input, text, reportedAt: isDue ? now() : reportedAt });
  }

  /** Logs the new failures. Failures with the same reason share one warning, which names one service as an example. */
  #warnOf(failures: ReadonlyMap<string, string>): void {
    const byReason = new Map<string, string[]>();
    for (const [id, reason] of failures) {
      if (this.#failures.get(id) === reason) continue;
      byReason.getOrInsert(reason, []).push(id);
    }
    for (const [reason, [id, ...others]] of byReason) {
      const more = others.length === 0 ? '' : ` and ${others.length} more`;
      this.#options.warn(`${id}${more}: ${reason}`);
    }
  }
}

async function change(
  { offer, input: before, pending }: Registered,
  input: ServiceInput,
  isReportDue: boolean,
): Promise<void> {
  if (pending !== undefined || !isDeepStrictEqual(definitionOf(before), definitionOf(input))) {
    const { service: _service, id: _id, ...fields } = input;
    // Send `null` for each field that the service no longer has, to reset that field.
    const lost = Object.keys({ ...before, ...pending }).filter((name) => !(name in input));
    await offer.update({ ...Object.fromEntries(lost.map((name) => [name, null])), ...fields });
  }
  const reported = statusesOf(before);
  for (const [check, status] of statusesOf(input)) {
    if (isReportDue || reported.get(check) !== status) await offer.report(check, status);
  }
}

/** The service definition without the check statuses, which are reported separately. */
function definitionOf(input: ServiceInput): object {
  return { ...input, checks: [...statusesOf(input).keys()] };
}

function statusesOf({ checks = [] }: ServiceInput): ReadonlyMap<string, CheckStatus> {
  return new Map(checks.map(({ name = '', initialStatus = 'critical' }) => [name, initialStatus]));
}
