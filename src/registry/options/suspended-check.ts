/**
 * A service that loses a check is offered although it may be dead. So a check that the agent cannot run is suspended
 * instead of dropped: it keeps its definition, runs nothing, and is critical with the reason as its output.
 */

import type { CheckInput } from './check-input.ts';

/** JSON leaves out a symbol, so a suspended check is stored as it was defined, and each start decides anew. */
const suspension = Symbol('suspension');

type Suspendable = CheckInput & { readonly [suspension]?: string };

export function suspended<Check extends CheckInput>(check: Check, reason: string): Check {
  return { ...check, [suspension]: reason };
}

export function isSuspended(check: unknown): boolean {
  return typeof check === 'object' && check !== null && suspension in check;
}

/** What runs for a check. A suspended one takes no reports, and never has its service deregistered. */
export function runnable(check: Suspendable): CheckInput {
  if (!isSuspended(check)) return check;
  const { name, id, [suspension]: reason } = check;
  return {
    ...(name !== undefined && { name }),
    ...(id !== undefined && { id }),
    run: () => `the check is suspended: ${reason}`,
  };
}
