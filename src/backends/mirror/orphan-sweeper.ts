/** Removes the copies that dead mirrors have left, so that they do not show an outdated health until they expire. */

import type { ServiceInstance } from '../../registry/api.ts';
import { endpointKey } from '../../registry/comparison.ts';
import { groupNames } from './candidates.ts';
import type { MirrorCandidate } from './candidates.ts';
import { endpointsCopiedBy, mirrorOf, originalsToCopy, orphanedCopies } from './copies.ts';
import type { RegistryAdapter, Snapshot } from './registry-adapter.ts';

export interface OrphanSweeperOptions extends Pick<MirrorCandidate, 'name' | 'group'> {
  readonly remove: RegistryAdapter['remove'];
  /** How many copies may be removed at once. */
  readonly removalsMax: number;
}

export class OrphanSweeper {
  readonly #options: OrphanSweeperOptions;
  /** The mirrors that were seen in this group. Only their copies are known to come from this mirror's source. */
  readonly #peers = new Set<string>();
  /**
   * The version of each listed copy whose removal was tried, by id. One attempt in each turn as the active mirror is
   * enough, because a copy also expires.
   */
  #tried = new Map<string, number>();
  #wasWorking = false;
  /** The copies to remove, with the most urgent one last. */
  #due: ServiceInstance[] = [];
  #running = 0;

  constructor(options: OrphanSweeperOptions) {
    this.#options = options;
  }

  /** Call this for each state of the two registries. Only the active mirror removes anything. */
  review(source: Snapshot | undefined, target: Snapshot, isWorking: boolean): void {
    const { group, removalsMax } = this.#options;
    for (const name of groupNames(target.instances, group)) this.#peers.add(name);
    if (isWorking && !this.#wasWorking) this.#tried.clear();
    this.#wasWorking = isWorking;
    const listed = target.instances.filter((copy) => this.#isTried(copy));
    this.#tried = new Map(listed.map(({ id, version }) => [id, version]));
    const isInCharge = isWorking && source !== undefined && target.outdated === '';
    this.#due = isInCharge ? this.#dueOf(source, target.instances) : [];
    while (this.#running < removalsMax && this.#due.length > 0) void this.#work(); // Never rejects.
  }

  /** Leaves out the copies that this mirror has removed, because the target can list them for a while longer. */
  withoutRemoved(target: readonly ServiceInstance[]): readonly ServiceInstance[] {
    return target.filter((copy) => !this.#isTried(copy));
  }

  /** Starts no further removal. */
  stop(): void {
    this.#due = [];
  }

  /** A copy with another version was written again, by a mirror that was only frozen. */
  #isTried({ id, version }: ServiceInstance): boolean {
    return this.#tried.get(id) === version;
  }

  #dueOf(source: Snapshot, target: readonly ServiceInstance[]): ServiceInstance[] {
    const untried = this.withoutRemoved(orphanedCopies(target));
    if (untried.length === 0) return [];
    const originals = originalsToCopy(source.instances, target);
    const written = endpointsCopiedBy(target, this.#options.name);
    const isMisleading = (copy: ServiceInstance): boolean => {
      if (source.outdated !== '') return false;
      const original = originals.get(endpointKey(copy));
      if (original === undefined) return this.#peers.has(mirrorOf(copy) ?? '');
      return isHealthy(copy) && !isHealthy(original);
    };
    const misleading = new Set(untried.filter(isMisleading));
    const replaced = untried.filter((one) => !misleading.has(one) && written.has(endpointKey(one)));
    return [...replaced, ...misleading];
  }

  async #work(): Promise<void> {
    this.#running += 1;
    for (let copy = this.#due.pop(); copy !== undefined; copy = this.#due.pop()) {
      this.#tried.set(copy.id, copy.version);
      await this.#options.remove(copy).catch(() => undefined);
    }
    this.#running -= 1;
  }
}

function isHealthy({ mode, status }: ServiceInstance): boolean {
  return mode === 'serving' && status !== 'critical';
}
