/** Notices that a standby waits behind a mirror of another source. Its own source would never be copied. */

import { FolkmootError } from '../../model/error.ts';
import { hasSource } from './candidates.ts';
import { endpointsCopiedBy, originalsToCopy } from './copies.ts';
import type { Snapshot } from './registry-adapter.ts';

export interface SourceGuardOptions {
  readonly name: string;
  readonly group: string;
  readonly ttlMs: number;
  warn(this: void, text: string): void;
}

/** How long the two mirrors may have nothing in common, as a share of the TTL. They see a change at different times. */
const patienceShare = 2 / 3;

const remedy = 'Give the mirrors of each source their own -group.';

export class SourceGuard {
  readonly #options: SourceGuardOptions;
  #unrelatedSince: number | undefined;
  #hasWarned = false;
  /** Once two mirrors have agreed, they have one source. If they differ later, a cut has divided that source. */
  #hasAgreed = false;

  constructor(options: SourceGuardOptions) {
    this.#options = options;
  }

  /** @throws FolkmootError `ERR_OPTION` if the `active` mirror has long had copies, but never one of this source. */
  review(source: Snapshot, target: Snapshot, active: string | undefined, now: number): void {
    const { group, ttlMs, warn } = this.#options;
    const copies = this.#unrelatedCopies(source, target, active);
    this.#unrelatedSince = copies === undefined ? undefined : (this.#unrelatedSince ?? now);
    if (now - (this.#unrelatedSince ?? now) <= ttlMs * patienceShare) return;
    const mirror = `The active mirror of the group '${group}'`;
    if (copies !== 0) {
      const message = `${mirror} copies another source, so nothing of this source is copied. ${remedy}`;
      throw new FolkmootError('ERR_OPTION', message, { option: 'group', value: group });
    }
    // The target may also refuse that mirror's writes, and then this standby is needed.
    if (!this.#hasWarned) warn(`${mirror} copies nothing. It may read another source. ${remedy}`);
    this.#hasWarned = true;
  }

  /** The number of the active mirror's copies if it lacks all instances of this source, and `undefined` otherwise. */
  #unrelatedCopies(
    source: Snapshot,
    { instances: target, outdated }: Snapshot,
    active: string | undefined,
  ): number | undefined {
    if (this.#hasAgreed || active === this.#options.name || !hasSource(target, active))
      return undefined;
    if (source.outdated !== '' || outdated !== '') return undefined;
    const copies = endpointsCopiedBy(target, active);
    const wanted = [...originalsToCopy(source.instances, target).keys()];
    this.#hasAgreed = wanted.some((key) => copies.has(key));
    return wanted.length === 0 || this.#hasAgreed ? undefined : copies.size;
  }
}
