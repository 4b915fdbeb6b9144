/** Keeps copies on a side as they are wanted: the latest state wins, and what failed is tried again. */

import { isDeepStrictEqual } from 'node:util';

import type { ServiceInput } from '../../registry/api.ts';
import type { CheckStatus } from '../../model/service.ts';
import { endpointKey } from '../../registry/comparison.ts';
import { reasonOf } from '../../model/check-result.ts';
import type { OfferedCopy, CopyTarget } from './offers.ts';

/** How many copies are written at once. */
const writesMax = 16;

/** How often the checks of a copy are reported although nothing changed: a TTL check cannot last for ever. */
const reportAgainMs = 24 * 60 * 60 * 1_000;

interface Kept {
  readonly offer: OfferedCopy;
  /** As it was written last, with the statuses that were reported last. */
  readonly input: ServiceInput;
  /** When all its checks were reported last. */
  readonly reportedAt: number;
}

export interface CopierOptions {
  readonly offers: CopyTarget;
  now(this: void): number;
  warn(this: void, text: string): void;
}

export class Copier {
  readonly #options: CopierOptions;
  readonly #kept = new Map<string, Kept>();
  /** Why a copy could not be written, by its id. */
  #failures: ReadonlyMap<string, string> = new Map();
  #wanted: ReadonlyMap<string, ServiceInput> = new Map();
  #orphans: ReadonlyMap<string, string> = new Map();
  #isDue = false;
  #writing: Promise<void> | undefined;

  constructor(options: CopierOptions) {
    this.#options = options;
  }

  /** How many copies there are. */
  get size(): number {
    return this.#kept.size;
  }

  /**
   * Resolves when all has been tried. Call it again with the same copies to repeat what failed. `orphans`: the ids of
   * the copies that new ones replace, by endpoint.
   */
  async keep(
    wanted: ReadonlyMap<string, ServiceInput>,
    orphans: ReadonlyMap<string, string> = new Map(),
  ): Promise<void> {
    this.#orphans = orphans;
    this.#wanted = wanted;
    this.#isDue = true;
    this.#writing ??= this.#write().finally(() => {
      this.#writing = undefined;
    });
    return this.#writing;
  }

  /** Ends these copies, and leaves the others as they are. */
  async drop(ids: ReadonlySet<string>): Promise<void> {
    const kept = [...this.#kept].filter(([id]) => !ids.has(id));
    return this.keep(new Map(kept.map(([id, { input }]) => [id, input])));
  }

  async #write(): Promise<void> {
    while (this.#isDue) {
      this.#isDue = false;
      const failures = new Map<string, string>();
      const ids = new Set([...this.#wanted.keys(), ...this.#kept.keys()]).values();
      // The workers take from the same iterator.
      await Promise.all(
        Array.from({ length: writesMax }, async () => {
          for (const id of ids) {
            const reason = await this.#writeOne(id);
            if (reason !== undefined) failures.set(id, reason);
          }
        }),
      );
      this.#warnOf(failures);
      this.#failures = failures;
    }
  }

  /** Resolves to the reason if it failed. */
  async #writeOne(id: string): Promise<string | undefined> {
    const { offers, now } = this.#options;
    const kept = this.#kept.get(id);
    const input = this.#wanted.get(id);
    try {
      if (input === undefined) {
        await kept?.offer.deregister();
        this.#kept.delete(id);
      } else if (kept === undefined) {
        const orphan = this.#orphans.get(endpointKey({ address: '', port: 0, ...input }));
        const offer = await offers.register(input, orphan);
        this.#kept.set(id, { offer, input, reportedAt: now() });
      } else {
        const isDue = now() - kept.reportedAt >= reportAgainMs;
        await change(kept, input, isDue);
        this.#kept.set(id, { ...kept, input, reportedAt: isDue ? now() : kept.reportedAt });
      }
      return undefined;
    } catch (error) {
      return reasonOf(error);
    }
  }

  /** Names each new reason once, with one of the copies that it concerns. */
  #warnOf(failures: ReadonlyMap<string, string>): void {
    const byReason = new Map<string, string[]>();
    for (const [id, reason] of failures) {
      if (this.#failures.get(id) === reason) continue;
      const ids = byReason.get(reason) ?? [];
      ids.push(id);
      byReason.set(reason, ids);
    }
    for (const [reason, [id, ...others]] of byReason) {
      const more = others.length === 0 ? '' : ` and ${others.length} more`;
      this.#options.warn(`${id}${more}: ${reason}`);
    }
  }
}

async function change(
  { offer, input: before }: Kept,
  input: ServiceInput,
  isReportDue: boolean,
): Promise<void> {
  if (!isDeepStrictEqual(definitionOf(before), definitionOf(input))) {
    const { service: _service, id: _id, ...fields } = input;
    // `null` resets a field that the copy no longer has.
    const lost = Object.keys(before).filter((name) => !(name in input));
    await offer.update({ ...Object.fromEntries(lost.map((name) => [name, null])), ...fields });
  }
  const told = statusesOf(before);
  for (const [check, status] of statusesOf(input)) {
    if (isReportDue || told.get(check) !== status) await offer.report(check, status);
  }
}

/** All but the statuses of the checks. */
function definitionOf(input: ServiceInput): object {
  return { ...input, checks: [...statusesOf(input).keys()] };
}

function statusesOf({ checks = [] }: ServiceInput): ReadonlyMap<string, CheckStatus> {
  return new Map(checks.map(({ name = '', initialStatus = 'critical' }) => [name, initialStatus]));
}
