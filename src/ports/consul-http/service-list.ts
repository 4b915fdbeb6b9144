/** Tells when the list of `catalog/services` changes, without looking at all instances at each change. */

import { isDeepStrictEqual } from 'node:util';

import { nameKey } from '../../model/service.ts';
import type { InstanceChange } from '../../registry/service-index.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';

interface Shown {
  readonly tags: readonly string[];
  /** How its name was written so far. The list has an entry for each spelling. */
  readonly spellings: Set<string>;
}

export class ServiceList {
  readonly #registry: ServiceRegistry;
  /** By {@link nameKey}. */
  readonly #shown = new Map<string, Shown>();

  constructor(registry: ServiceRegistry) {
    this.#registry = registry;
    for (const [name, { tags }] of registry.services) {
      const spellings = new Set(registry.listed(name).map(({ service }) => service));
      this.#shown.set(nameKey(name), { tags, spellings });
    }
  }

  /** Notes the changes of one service, and returns whether the list may be another one now. */
  isChangedBy(key: string, changes: readonly InstanceChange[]): boolean {
    const before = this.#shown.get(key);
    const tags = this.#registry.tagsOf(key);
    if (tags === undefined) return this.#shown.delete(key);
    const spellings = before?.spellings ?? new Set();
    for (const { now } of changes) if (now !== undefined) spellings.add(now.service);
    this.#shown.set(key, { tags, spellings });
    return !isDeepStrictEqual(before?.tags, tags) || (spellings.size > 1 && changes.some(isListed));
  }
}

/** Whether the list shows something of a change. */
function isListed({ before, now }: InstanceChange): boolean {
  return before?.service !== now?.service || !isDeepStrictEqual(before?.tags, now?.tags);
}
