/** Tracks the instances that one `watch` has emitted. Rereads an instance only if it may have changed. */

import type { ChangeSet, ServiceInstance } from '../api.ts';
import { byNodeAndId, positionOf } from '../view/instance-list.ts';
import type { InstanceKey } from '../view/instance-list.ts';
import { blockedAmong } from './selection.ts';
import type { Selection } from './selection.ts';

export type Difference<Meta> = Pick<ChangeSet<Meta>, 'added' | 'removed' | 'changed' | 'previous'>;

export interface InstanceSource<Meta> {
  readonly selection: Selection;
  /** Returns all instances that currently match the selection, ordered by node and id. */
  read(): readonly ServiceInstance<Meta>[];
  /** Finds one of them by its key. Repeated calls return the same object until the instance changes. */
  find(key: InstanceKey): ServiceInstance<Meta> | undefined;
}

const textOf = ({ node, id }: InstanceKey): string => `${node.length} ${node} ${id}`;

export class WatchedInstances<Meta> {
  readonly #instances: ServiceInstance<Meta>[];
  readonly #source: InstanceSource<Meta>;
  /** The instances that may have changed since the last update, and the blocked ones, which depend on the others. */
  readonly #touched = new Map<string, InstanceKey>();

  constructor(source: InstanceSource<Meta>) {
    this.#instances = [...source.read()];
    this.#source = source;
    for (const one of blockedAmong(this.#instances, source.selection).blocked) this.touch(one);
    this.update();
  }

  /** Returns the instances, ordered by node and id. The array is a copy, because subscribers may keep or sort it. */
  list(): readonly ServiceInstance<Meta>[] {
    return this.#instances.slice();
  }

  touch({ node, id }: InstanceKey): void {
    this.#touched.set(textOf({ node, id }), { node, id });
  }

  /** Rereads the instances marked by `touch`. Returns the changes, or `undefined` if there are none. */
  update(): Difference<Meta> | undefined {
    const keys = [...this.#touched.values()].sort(byNodeAndId);
    const instances = this.#instances;
    const found = keys.map((key) => this.#source.find(key));
    // One healthy instance is enough to decide, and a change must not read the whole service.
    const untouched = instances.find((one) => !this.#touched.has(textOf(one)));
    const sample = [untouched, ...found].filter((one) => one !== undefined);
    const { blocked, withheld } = blockedAmong(sample, this.#source.selection);
    this.#touched.clear();
    for (const one of blocked) this.touch(one);
    const added: ServiceInstance<Meta>[] = [];
    const removed: ServiceInstance<Meta>[] = [];
    const changed: ServiceInstance<Meta>[] = [];
    const previous: ServiceInstance<Meta>[] = [];
    for (const [at, key] of keys.entries()) {
      const now = found[at] && withheld.has(found[at]) ? undefined : found[at];
      const index = positionOf(key, instances);
      const old = instances[index];
      if (old === undefined || byNodeAndId(old, key) !== 0) {
        if (now === undefined) continue;
        instances.splice(index, 0, now);
        added.push(now);
      } else if (now === undefined) {
        instances.splice(index, 1);
        removed.push(old);
      } else if (now !== old) {
        instances[index] = now;
        changed.push(now);
        previous.push(old);
      }
    }
    const count = added.length + removed.length + changed.length;
    return count === 0 ? undefined : { added, removed, changed, previous };
  }
}
