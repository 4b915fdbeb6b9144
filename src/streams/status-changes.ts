/** Derives the changes of a member's status from the facts of SWIM and Serf. */

import type { Fact } from '../model/fact.ts';
import type { Member } from '../model/member.ts';
import { lifecycleStateOf } from '../model/status-change.ts';
import type { LifecycleState, StatusChange } from '../model/status-change.ts';

/** Converts facts, which have to be passed in order, to changes of status. */
export class StatusChanges {
  /**
   * The previous status of members that SWIM has just reported as gone. The change is emitted at Serf's next fact,
   * which says whether the member has left or failed.
   */
  readonly #unsettled = new Map<string, LifecycleState>();

  /** Returns the change of status that a fact causes, if any. `before` and `after` are the records around the fact. */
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

/** Whether the member is gone for SWIM but still present for Serf. */
function isUnsettled({ nodeState, memberState }: Member): boolean {
  const isUp = nodeState === 'alive' || nodeState === 'suspect';
  return !isUp && (memberState === 'alive' || memberState === 'leaving');
}
