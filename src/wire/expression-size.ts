/** Estimates the size of a regular expression after repetitions such as `{1000}` are expanded. */

import { compilingSteps } from './compiling-steps.ts';

/** Maximum cost of compiling a regular expression, in steps. The value corresponds to about 25 ms. */
const compilingStepsMax = 500_000;

const counted = /\{(\d+)(?:,(\d*))?\}/y;
const quantified = /[*+?]/;

/**
 * Estimates the number of instructions in a compiled regular expression, without running the compiler. More
 * instructions make matching slower. For example, `a{1000}` compiles to a thousand instructions.
 */
export function expressionSize(expression: string): number {
  if (compilingSteps(expression) > compilingStepsMax) return Infinity;
  /** A stack of the open groups. `total` is a group's size so far. `atom` is the size of the group's last element. */
  const open = [{ total: 0, atom: 0 }];
  let at = 0;
  while (at < expression.length) {
    const group = open.at(-1) ?? { total: 0, atom: 0 };
    const token = expression[at];
    counted.lastIndex = at;
    const count = token === '{' ? counted.exec(expression) : null;
    if (count !== null) {
      repeat(group, count[1], count[2]);
      at += count[0].length;
      continue;
    }
    if (token === '(') open.push({ total: 0, atom: 0 });
    else if (token === ')' && open.length > 1) {
      open.pop();
      append(open.at(-1) ?? group, group.total + 2);
    } else if (quantified.test(token ?? '')) {
      group.total += 1;
      group.atom += 1;
    } else append(group, 1);
    at = endOfAtom(expression, at);
  }
  return open.reduce((sum, { total }) => sum + total, 0);
}

interface Group {
  total: number;
  atom: number;
}

function append(group: Group, size: number): void {
  group.total += size;
  group.atom = size;
}

function repeat(group: Group, least: string | undefined, most: string | undefined): void {
  // `x{n,m}` expands to `m` copies of `x`. Count one extra instruction per copy, because the copy might be optional.
  const times = Math.max(Number(least), Number(most ?? 0));
  const size = (group.atom + 1) * times;
  group.total += size - group.atom;
  group.atom = size;
}

/** Returns the index after the atom that starts at `at`. An atom is a character, an escape or a class (`[a-z]`). */
function endOfAtom(expression: string, at: number): number {
  if (expression[at] === '\\') return at + 2;
  if (expression[at] !== '[') return at + 1;
  let end = at + 1;
  if (expression[end] === '^') end += 1;
  // A `]` in the first position is a literal character, and does not close the class.
  end += 1;
  while (end < expression.length && expression[end] !== ']') {
    end += expression[end] === '\\' ? 2 : 1;
  }
  return end + 1;
}
