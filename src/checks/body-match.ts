/** Compiles the regular expression that an HTTP check matches against the body. RE2 matches in linear time. */

import type { RE2JS } from 're2js';

import { expressionSize } from '../wire/expression-size.ts';
import { compileRe2 } from '../wire/re2.ts';

/**
 * Maximum size of a compiled regular expression, in RE2 instructions. A search of a response body blocks the gossip
 * thread. With an expression of this size, searching the largest allowed body typically takes 30 ms. The worst case
 * takes less than a second.
 */
export const matchProgramMax = 500;

/** Compiles an expression. Throws if the expression is too large, or is not valid RE2. */
export function compileMatch(expression: string): RE2JS {
  if (expressionSize(expression) <= matchProgramMax) {
    const compiled = compileRe2(expression);
    // `expressionSize` is an estimate that may be too low, so check the compiled size too.
    if (compiled.programSize() <= 2 * matchProgramMax) return compiled;
  }
  throw new Error(`the expression ${expression.slice(0, 100)} is too large`);
}
