/** Keeps the history of `folkmoot top` short: a member that has returned takes one line. */

import { durationText } from '../../../journal/time-text.ts';
import type { ServiceStep } from '../../../model/services/service-step.ts';

/** A line of the history of members or of services. */
export interface TopStep extends Omit<ServiceStep, 'isOneService'> {
  readonly isOfService?: boolean;
}

/** Adds a member's step to `steps`, which are newest first. A return replaces the steps of that absence. */
export function withMemberStep(steps: readonly TopStep[], step: TopStep): readonly TopStep[] {
  const own = step.status === 'alive' ? steps.filter(({ name }) => name === step.name) : [];
  const lastAlive = own.findIndex(({ status }) => status === 'alive');
  const absence = lastAlive === -1 ? own : own.slice(0, lastAlive);
  const gone = absence.findLast(({ status }) => status === 'left' || status === 'failed');
  if (gone === undefined) return [step, ...steps];
  const remedy = gone.status === 'failed' ? ' `folkmoot why` has the cause.' : '';
  const text = `It ${gone.status}, and came back after ${durationText(step.at - gone.at)}.${remedy}`;
  return [{ ...step, text }, ...steps.filter((earlier) => !absence.includes(earlier))];
}
