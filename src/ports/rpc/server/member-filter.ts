/** Selects members by the regular expressions of `members-filtered`. */

import type { Member } from '../../../model/members/member.ts';
import { compilingSteps } from '../../../wire/compiling-steps.ts';
import { expressionSize } from '../../../wire/expression-size.ts';
import { compileRe2 } from '../../../wire/re2.ts';
import { rpcLimits } from '../limits.ts';
import type { RequestOf } from '../protocol.ts';

type Matches = (text: string) => boolean;

/**
 * Compiles a member filter. Like Serf, it puts each regular expression between `^` and `$`.
 * Returns `undefined` if the filter is invalid or too large.
 */
export function memberFilter({
  Name,
  Status,
  Tags,
}: RequestOf<'members-filtered'>): ((member: Member) => boolean) | undefined {
  if (isFilterTooLarge(Tags, Name, Status)) return undefined;
  try {
    const name = anchored(Name);
    const status = remembered(anchored(Status));
    const tags = Array.from(Tags ?? [], ([tag, text]) => {
      return { tag, matches: remembered(anchored(text)) };
    });
    return (member) =>
      name(member.name) &&
      status(member.memberState) &&
      tags.every(({ tag, matches }) => matches(member.tags.get(tag) ?? ''));
  } catch {
    return undefined;
  }
}

/** Whether a filter exceeds a limit: the number of tags, or the length or compilation cost of its expressions. */
export function isFilterTooLarge(
  tags: ReadonlyMap<string, string> | null,
  ...others: readonly string[]
): boolean {
  if ((tags?.size ?? 0) > rpcLimits.filterTagsMax) return true;
  const all = [...(tags?.values() ?? []), ...others];
  return (
    all.reduce((sum, { length }) => sum + length, 0) > rpcLimits.filterLengthMax ||
    all.reduce((sum, one) => sum + compilingSteps(one), 0) > rpcLimits.filterCompileStepsMax
  );
}

/** Detects a filter expression that has no special characters. Such an expression is compared as plain text. */
const literal = /^[\w-]+$/;

/**
 * Compiles `^expression$`. An empty expression matches everything.
 * As in Serf, no parentheses are added. So `a|b` becomes `^a|b$`, which matches "begins with a" or "ends with b".
 */
function anchored(expression: string): Matches {
  if (expression === '') return () => true;
  if (literal.test(expression)) return (text) => text === expression;
  // Limit the size of the regular expression, because both compiling and matching block the process.
  if (expressionSize(expression) > rpcLimits.filterProgramMax) throw new RangeError('too large');
  const pattern = compileRe2(`^${expression}$`);
  return (text) => pattern.matcher(text).find();
}

/**
 * Caches the results of `matches`, because many members have the same status or tag value.
 * A cache lookup is 100 times faster than a match with RE2.
 */
function remembered(matches: Matches): Matches {
  const verdicts = new Map<string, boolean>();
  return (text) => verdicts.getOrInsertComputed(text, matches);
}
