/** The two limits on the registry's bandwidth, whose defaults depend on each other and on the release. */

import { catalogueDefaults } from './settings.ts';
import type { CatalogueLimits } from './settings.ts';

const names = ['bytesPerSecondMax', 'burstBytesMax'] as const;

type Bandwidth = Pick<CatalogueLimits, (typeof names)[number]>;

/** The defaults of the releases before 0.9.0. */
const lowDefaults: Bandwidth = { bytesPerSecondMax: 8 * 1024, burstBytesMax: 32 * 1024 };

/** Completes the limits. If a user lowers only one of them, a large default of the other must not undo that. */
export function bandwidthOf(given: Partial<Bandwidth>): Bandwidth {
  const isLowered = names.some((name) => (given[name] ?? Infinity) < catalogueDefaults[name]);
  const defaults = isLowered ? lowDefaults : catalogueDefaults;
  return {
    bytesPerSecondMax: given.bytesPerSecondMax ?? defaults.bytesPerSecondMax,
    burstBytesMax: given.burstBytesMax ?? defaults.burstBytesMax,
  };
}

/**
 * Returns `limits`, and then what a release before 0.9.0 may have made of the same options. Processes that share a node
 * need equal limits, but must be able to upgrade one by one.
 */
export function equivalentLimits(limits: CatalogueLimits): readonly CatalogueLimits[] {
  const all = [limits];
  for (const name of names) {
    if (limits[name] !== catalogueDefaults[name]) continue;
    all.push(...all.map((each) => ({ ...each, [name]: lowDefaults[name] })));
  }
  return all;
}
