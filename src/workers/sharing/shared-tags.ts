/**
 * Tracks the latest `setTags` call on a node that several processes share. A blocked process might miss such a call.
 * If that process later takes over the engine, the engine starts with outdated tags.
 * So the other processes send the latest tags when they reconnect.
 */

import { isDeepStrictEqual } from 'node:util';

import { capabilityKey } from '../../catalogue/capability.ts';
import type { Tags } from '../../model/members/member.ts';

export interface TagsChange {
  readonly tags: Tags;
  /**
   * The time of the `setTags` call. The change with the latest time wins.
   * A counter would not work, because a process that misses calls would have an outdated counter.
   */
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
    // Do not set unchanged tags, because that would cause a needless `member-update` event on other members.
    if (!isDeepStrictEqual(before, after)) set(change.tags);
    this.#keep(change);
  }

  #keep(change: TagsChange): void {
    this.#latest = change;
    this.#options.announce(change);
  }
}
