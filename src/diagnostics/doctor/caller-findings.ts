/** The finding of `folkmoot doctor` about instances that callers avoid. */

import { avoidanceOf, avoidanceText, unlistedText } from '../../model/services/avoidance.ts';
import type { AvoidedInstance } from '../../model/services/avoidance.ts';
import type { Finding } from './examination.ts';
import { listed } from './words.ts';

export function callerFindings(
  avoided: readonly AvoidedInstance[],
  now: number,
): readonly Finding[] {
  if (avoided.length === 0) return [];
  const worstFirst = avoided.toSorted((a, b) => b.callers.length - a.callers.length);
  const each = ({ id, node, callers }: AvoidedInstance): string =>
    `${id} on ${node} is ${avoidanceText(avoidanceOf(callers), now)}`;
  const least = unlistedText(avoided) === '' ? '' : 'more than ';
  const count = `${least}${avoided.length} ${avoided.length === 1 ? 'instance' : 'instances'}`;
  return [
    {
      check: 'callers',
      verdict: 'warn',
      text: `callers avoid ${count}${listed(worstFirst, each)}`,
      remedy:
        'if several callers avoid an instance, read its log, and make its health check notice the fault; if one caller avoids many, look at that caller and its network',
    },
  ];
}
