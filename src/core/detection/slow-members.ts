/**
 * Remembers the members that have missed a roll call and then refuted their suspicion. They were slow, and not lost. If
 * every node probed them again and again, a starved process could not read up to its latest accusation in time.
 */

import type { Member } from '../../model/member.ts';
import type { StepScope } from '../step-scope.ts';

/** Number of probe intervals without a refutation after which a member no longer counts as slow. */
const memoryIntervals = 30;

export class SlowMembers {
  readonly #byName = new Map<string, { readonly incarnation: number; readonly until: number }>();

  add(ctx: StepScope, { name, incarnation }: Member): void {
    const until = ctx.now + memoryIntervals * ctx.options.probeIntervalMs;
    this.#byName.set(name, { incarnation, until });
  }

  /** Returns those of the silent members that are not known to be slow. */
  except(ctx: StepScope, silent: readonly Member[]): readonly Member[] {
    for (const [name, { until }] of this.#byName) if (until <= ctx.now) this.#byName.delete(name);
    for (const member of silent) {
      const known = this.#byName.get(member.name);
      if (known !== undefined && member.incarnation > known.incarnation) this.add(ctx, member);
    }
    return silent.filter(({ name }) => !this.#byName.has(name));
  }
}
