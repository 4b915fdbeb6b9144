/**
 * Tracks the latest `setTags` call of a node that processes share. A process that takes over the engine may have missed
 * the call while it was blocked. If so, it repeats the call as soon as a process that knows about the call connects.
 */

import { isDeepStrictEqual } from 'node:util';

import { capabilityKey } from '../../catalogue/capability.ts';
import type { Tags } from '../../model/member.ts';

export interface TagsChange {
  readonly tags: Tags;
  /** The time of the `setTags` call. A counter would fail, as a process that missed calls would reuse numbers. */
  readonly at: number;
}

export interface SharedTagsOptions {
  /** The tags that the node has now. */
  present(this: void): Tags;
  set(this: void, tags: Tags): void;
  /** Tells the other processes about a change. */
  announce(this: void, change: TagsChange): void;
}

export class SharedTags {
  readonly #options: SharedTagsOptions;
  #latest: TagsChange | undefined;

  constructor(options: SharedTagsOptions) {
    this.#options = options;
  }

  get latest(): TagsChange | undefined {
    return this.#latest;
  }

  changed(tags: Tags, now: number): void {
    this.#keep({ tags, at: Math.max(now, (this.#latest?.at ?? 0) + 1) });
  }

  /** Applies a change of tags if it is newer than the latest known change. */
  adopt(change: TagsChange | undefined): void {
    if (change === undefined || change.at <= (this.#latest?.at ?? 0)) return;
    const { present, set } = this.#options;
    const [before, after] = [present(), change.tags].map(
      (tags) => new Map([...tags].filter(([key]) => key !== capabilityKey)),
    );
    // Skip equal tags, because setting them would still cause a `member-update` on other members.
    if (!isDeepStrictEqual(before, after)) set(change.tags);
    this.#keep(change);
  }

  #keep(change: TagsChange): void {
    this.#latest = change;
    this.#options.announce(change);
  }
}
