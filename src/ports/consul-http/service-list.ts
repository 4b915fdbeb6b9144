/** Detects whether the response to `catalog/services` has changed, without scanning all instances each time. */

import { isDeepStrictEqual } from 'node:util';

import { nameKey } from '../../model/service.ts';
import type { InstanceChange } from '../../registry/view/service-index.ts';
import type { ServiceRegistry } from '../../registry/service-registry.ts';

interface Shown {
  readonly tags: readonly string[];
  /** The spellings of the service's name, such as `web` and `Web`. `catalog/services` lists each spelling. */
  readonly spellings: Set<string>;
}

export class ServiceList {
  readonly #registry: ServiceRegistry;
  /** The listed services, by {@link nameKey}. */
  readonly #shown = new Map<string, Shown>();

  constructor(registry: ServiceRegistry) {
    this.#registry = registry;
    for (const [name, { tags }] of registry.services) {
      const spellings = new Set(registry.listed(name).map(({ service }) => service));
      this.#shown.set(nameKey(name), { tags, spellings });
    }
  }

  /** Records the changes of one service. Returns whether the response to `catalog/services` might have changed. */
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

/** Whether a change affects a field that `catalog/services` shows. */
function isListed({ before, now }: InstanceChange): boolean {
  return before?.service !== now?.service || !isDeepStrictEqual(before?.tags, now?.tags);
}
