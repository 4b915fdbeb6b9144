/**
 * Finds instances by the zone and the tag in a DNS name. The first such look-up costs one pass over the instances, which
 * serves all other zones or tags too, also those that no instance has.
 */

import type { ServiceInstance } from '../../registry/api.ts';

type Instances = readonly ServiceInstance[];

export class InstanceGroup {
  static readonly empty = new InstanceGroup([]);

  readonly instances: Instances;
  #byZone: ReadonlyMap<string, InstanceGroup> | undefined;
  #byTag: ReadonlyMap<string, Instances> | undefined;
  /** What follows a dot in any tag: `b.c` and `c` for the tag `a.b.c`. */
  #tagParents: ReadonlySet<string> | undefined;

  constructor(instances: Instances) {
    this.instances = instances;
  }

  /** `zone` must be in lower case. */
  inZone(zone: string): InstanceGroup {
    this.#byZone ??= new Map(
      Array.from(
        grouped(this.instances, (one) => [one.zone]),
        ([name, instances]) => [name, new InstanceGroup(instances)],
      ),
    );
    return this.#byZone.get(zone) ?? InstanceGroup.empty;
  }

  /** `tag` must be in lower case. Without a tag, all instances match. */
  withTag(tag: string | undefined): Instances {
    return tag === undefined ? this.instances : (this.#tagged.get(tag) ?? []);
  }

  /** Whether a tag is a subdomain of `name`. */
  hasTagBelow(name: string): boolean {
    this.#tagParents ??= new Set(
      [...this.#tagged.keys()].flatMap((tag) =>
        Array.from(tag.matchAll(/\./g), ({ index }) => tag.slice(index + 1)),
      ),
    );
    return this.#tagParents.has(name);
  }

  get #tagged(): ReadonlyMap<string, Instances> {
    return (this.#byTag ??= grouped(this.instances, ({ tags }) => tags));
  }
}

/** Groups instances by their names in lower case. Each group keeps their order. */
function grouped(
  instances: Instances,
  namesOf: (instance: ServiceInstance) => readonly string[],
): ReadonlyMap<string, Instances> {
  const groups = new Map<string, ServiceInstance[]>();
  for (const instance of instances) {
    for (const name of namesOf(instance)) {
      const key = name.toLowerCase();
      groups.getOrInsert(key, []).push(instance);
    }
  }
  return groups;
}
