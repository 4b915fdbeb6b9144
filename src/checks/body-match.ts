/** Compiles the `match` expression of an HTTP check with RE2, which matches in linear time. */

import type { RE2JS } from 're2js';

import { expressionSize } from '../wire/expression-size.ts';
import { compileRe2 } from '../wire/re2.ts';

/**
 * Maximum size of a compiled expression, in instructions. Matching runs in the engine's thread. At this size it
 * typically takes 30 ms for the largest body, and less than a second at worst.
 */
export const matchProgramMax = 500;

/** Compiles an expression. Throws if it is not valid RE2 or too large. */
export function compileMatch(expression: string): RE2JS {
  if (expressionSize(expression) <= matchProgramMax) {
    const compiled = compileRe2(expression);
    // The estimate may be too low, so check the real size too.
    if (compiled.programSize() <= 2 * matchProgramMax) return compiled;
  }
  throw new Error(`the expression ${expression.slice(0, 100)} is too large`);
}
