/** Records the name conflicts since the agent started, so that `folkmoot doctor` can report them. */

import { formatAddress } from '../../model/addresses/address.ts';
import type { FolkmootNode, NameConflict } from '../../index.ts';
import { BoundedMap } from '../../utils/bounded-map.ts';
import type { Finding } from './examination.ts';
import { conflictsMax } from './limits.ts';

/**
 * How long a name conflict counts as current after its last report. While a conflict is unresolved, each push/pull
 * reports the conflict again.
 */
const freshMs = 5 * 60_000;

export class Disputes {
  /** The latest conflict for each name, oldest first. */
  readonly #byName = new BoundedMap<string, NameConflict>(conflictsMax);

  /** Records conflicts until the node ends. */
  constructor(node: Pick<FolkmootNode, 'conflict$'>) {
    node.conflict$.subscribe((conflict) => this.#byName.set(conflict.name, conflict));
  }

  /** Returns the findings about name conflicts. `now` is in milliseconds since the Unix epoch. */
  findings(now: number): readonly Finding[] {
    const check = 'names';
    if (this.#byName.size === 0) {
      return [{ check, verdict: 'ok', text: 'no two members use one name' }];
    }
    return Array.from(this.#byName.values(), ({ name, existing, other, at }) => ({
      check,
      verdict: now - at < freshMs ? ('fail' as const) : ('warn' as const),
      text: `${name} is used by two members: ${formatAddress(existing)} and ${formatAddress(other)}, last ${Math.round((now - at) / 1_000)} s ago`,
      remedy: 'give one of the two another name (-node), and start it again',
    }));
  }
}
