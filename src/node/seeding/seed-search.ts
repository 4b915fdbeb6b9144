/** Polls one seed source for addresses. Passes each address to the dialler, unless a live member has that address. */

import type { JoinTarget } from '../../core/input.ts';
import type { CommandValue } from '../../core/output.ts';
import { formatAddress } from '../../model/address.ts';
import type { Address } from '../../model/address.ts';
import { errorMessage } from '../../model/error-message.ts';
import type { ResolvedTarget, UnresolvedAddress } from '../joining/address-resolver.ts';
import { failedAddress } from '../joining/join.ts';
import type { NodeLogger } from '../logger.ts';
import type { LiveMembers } from './live-members.ts';
import type { DialOutcome, SeedDialler } from './seed-dialler.ts';
import type { SeedFinder } from './seed-finder.ts';
import { aliasesPerLookUpMax, dialsPerLookUpMax, mayRetry, nextLookUpMs } from './seed-pace.ts';
import { SeedRecord } from './seed-record.ts';

/** Maximum time of one look-up of seed addresses. A slower look-up is aborted, and counts as failed. */
export const lookUpMsMax = 30_000;

export interface SearchSetting {
  readonly intervalMs: number;
  readonly live: LiveMembers;
  readonly dialler: SeedDialler;
  readonly log: NodeLogger;
  /** Returns a function that tests whether an address currently belongs to this node. */
  readonly ownAddresses: () => (address: Address) => boolean;
  readonly join: (
    target: JoinTarget,
    isByName: boolean,
  ) => Promise<Extract<CommandValue, { kind: 'join' }>>;
  /** Whether another process handles the seeds for this node. If so, this process skips the look-up. */
  readonly isLeftToOthers: () => boolean;
  /** Called after a successful join at the address `target`. `source` is the seed source that gave the address. */
  readonly joined: (source: string, target: JoinTarget) => void;
  /** Called when a look-up has ended. */
  readonly answered: () => void;
  /** Called when an address is dialled for the first time. */
  readonly dialledNew: () => void;
}

export class SeedSearch {
  readonly record: SeedRecord;
  /** Whether the source of seeds has returned this node's own address. */
  isListed = false;
  hasAnswered = false;
  readonly #finder: SeedFinder;
  readonly #setting: SearchSetting;
  /** The addresses that were already tried. An address is removed once it belongs to a live member. */
  readonly #tried = new Set<string>();
  #lookUps = 0;
  #dials = 0;
  #aliases = 0;
  #asking: AbortController | undefined;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(finder: SeedFinder, setting: SearchSetting) {
    this.#finder = finder;
    this.#setting = setting;
    this.record = new SeedRecord(finder.name, setting.log);
  }

  /** Whether a cluster at one of these seed addresses has refused to let this node join. */
  get isRefused(): boolean {
    // An address from the snapshot (`isByName`) is old, and might belong to an unrelated cluster. So ignore a refusal
    // from such an address, unless the reason is `name-taken`.
    return this.#finder.isByName ? this.record.hasFailed('name-taken') : this.record.isRefused;
  }

  get isInconclusive(): boolean {
    return !this.#finder.isByName && this.record.isInconclusive;
  }

  start(): void {
    void this.#ask(); // Never rejects.
  }

  /** Makes the next seed look-up happen sooner. Called when the node has lost many members, or is alone. */
  hurry(): void {
    this.#lookUps = 1;
    this.#tried.clear();
    if (this.#asking === undefined) this.#schedule();
  }

  /** Restarts the back-off when the node finds its first peer. That peer might know only part of the cluster. */
  restartBackOff(): void {
    if (this.#lookUps <= 1) return;
    this.#lookUps = 1;
    if (this.#asking === undefined) this.#schedule();
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
    this.#asking?.abort();
    this.#finder.close();
  }

  async #ask(): Promise<void> {
    const { live, answered } = this.#setting;
    const asking = new AbortController();
    const late = new Error(`it has not answered within ${lookUpMsMax / 1_000} s`);
    this.#asking = asking;
    this.#timer = setTimeout(() => asking.abort(late), lookUpMsMax).unref();
    this.#lookUps += 1;
    [this.#dials, this.#aliases] = [0, 0];
    const isRetrying = mayRetry(live.count, Math.random);
    let targets: readonly ResolvedTarget[] = [];
    let unknown: readonly UnresolvedAddress[] = [];
    let error: string | undefined;
    try {
      for await (const batch of this.#finder.find(asking.signal)) {
        [targets, unknown] = [targets.concat(batch.targets), unknown.concat(batch.unknown)];
        if (!this.#isClosed) this.#offer(batch.targets, isRetrying);
      }
    } catch (cause) {
      error = errorMessage(cause);
    }
    // Cancel any DNS query that is still running, such as the IPv6 query after the IPv4 query has answered.
    asking.abort();
    this.#asking = undefined;
    if (this.#isClosed) return;
    this.record.lookedUp({ targets, unknown }, error);
    this.record.forget((address) => live.addresses.has(address));
    for (const address of error === undefined ? this.#tried : []) {
      if (!this.record.found.has(address) || live.addresses.has(address))
        this.#tried.delete(address);
    }
    this.hasAnswered = true;
    this.#schedule();
    answered();
  }

  #schedule(): void {
    const { live, intervalMs } = this.#setting;
    const situation = { lookUps: this.#lookUps, members: live.count, intervalMs };
    const delayMs = nextLookUpMs(situation, Math.random);
    clearTimeout(this.#timer);
    if (delayMs === Infinity || this.#isClosed) return;
    this.#timer = setTimeout(() => {
      if (this.#setting.isLeftToOthers()) {
        this.#lookUps += 1;
        this.#schedule();
      } else if (intervalMs > 0 || live.isAlone) this.start();
    }, delayMs).unref();
  }

  #offer(targets: readonly ResolvedTarget[], isRetrying: boolean): void {
    const { live, dialler, ownAddresses } = this.#setting;
    const { isByName } = this.#finder;
    const isOwn = ownAddresses();
    this.isListed ||= targets.some(({ target }) => isOwn(target));
    const candidates = targets.flatMap((seed) => {
      const address = formatAddress(seed.target);
      const isNew = !this.#tried.has(address);
      if (isOwn(seed.target) || live.addresses.has(address) || !(isNew || isRetrying)) return [];
      const isWanted = (): boolean => this.#isWanted(address);
      return [{ ...seed, isNew, isByName, isWanted, dial: () => this.#dial(seed, isNew) }];
    });
    dialler.offer(candidates.sort((a, b) => Number(b.isNew) - Number(a.isNew)));
  }

  #isWanted(address: string): boolean {
    const { live } = this.#setting;
    if (this.#isClosed || live.addresses.has(address)) return false;
    if (live.isAlone) return true;
    if (this.#aliases < aliasesPerLookUpMax) return this.#dials < dialsPerLookUpMax;
    // Several addresses from this look-up were aliases: second addresses of known members. This address is probably an
    // alias too, so skip it.
    this.#tried.add(address);
    return false;
  }

  async #dial(seed: ResolvedTarget, isNew: boolean): Promise<DialOutcome> {
    const { live, join, joined, dialledNew } = this.#setting;
    const { target } = seed;
    const address = formatAddress(target);
    this.#tried.add(address);
    if (!live.isAlone) this.#dials += 1;
    if (isNew) dialledNew();
    const { failures } = await join(target, this.#finder.isByName).catch((error: unknown) => ({
      // The command rejects if the engine is restarting, or has too many pending commands.
      failures: [{ target, reason: 'overload', text: errorMessage(error) } as const],
    }));
    if (this.#isClosed) return 'failed';
    const [first] = failures;
    if (first !== undefined) {
      const failure = failedAddress(first, [seed]);
      if (failure === undefined) this.isListed = true;
      else this.record.failed(seed, failure);
      return first.reason === 'timeout' ? 'silent' : 'failed';
    }
    if (!live.addresses.has(address)) this.#aliases += 1;
    this.record.joined(seed);
    joined(this.#finder.name, target);
    return 'joined';
  }
}
