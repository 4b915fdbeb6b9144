/** Derives a member's status changes from what the SWIM and Serf layers record. */

import type { Fact } from '../model/fact.ts';
import type { Member } from '../model/member.ts';
import { lifecycleStateOf } from '../model/status-change.ts';
import type { LifecycleState, StatusChange } from '../model/status-change.ts';

/** Converts facts to changes of status. The facts must be passed in order. */
export class StatusChanges {
  /**
   * The previous status of each member whose SWIM state has just become `dead` or `left`. The member's status change is
   * emitted only after the Serf layer has decided between `left` and `failed`.
   */
  readonly #unsettled = new Map<string, LifecycleState>();

  /** Returns the status change that `fact` causes, if any. `before` and `after` are the member's old and new record. */
  changeBy(
    fact: Fact,
    before: Member | undefined,
    after: Member | undefined,
  ): StatusChange | undefined {
    const { name, at, cause } = fact;
    const from = this.#unsettled.get(name) ?? lifecycleStateOf(before);
    if (after !== undefined && isUnsettled(after)) {
      this.#unsettled.set(name, from);
      return undefined;
    }
    this.#unsettled.delete(name);
    const to = lifecycleStateOf(after);
    const member = to === 'none' ? before : after;
    return from === to || member === undefined ? undefined : { member, from, to, at, cause };
  }
}

/** Whether the member's SWIM state is `dead` or `left`, while its Serf state is still `alive` or `leaving`. */
function isUnsettled({ nodeState, memberState }: Member): boolean {
  const isUp = nodeState === 'alive' || nodeState === 'suspect';
  return !isUp && (memberState === 'alive' || memberState === 'leaving');
}
