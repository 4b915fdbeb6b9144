/** Estimates the work of compiling a regular expression. Compiling can be slow even if the result is small. */

const ignoresCase = /\(\?[A-Za-z-]*i/;
/** Matches the upper end of anything that looks like a character range, such as the `z` in `a-z`. */
const rangeEnd = /-(?=\\x\{(?<digits>[\da-f]+)\}|(?<character>[^]))/giu;
const unicodeClass = /\\p/gi;

/** The cost of compiling a Unicode class such as `\pL`. The cost is high, because RE2 copies and sorts tables. */
const unicodeClassSteps = 5_000;
/** The highest code point that has an upper-case or lower-case counterpart. */
const foldedMax = 0x1_e9_43;

/**
 * Estimates the work of compiling a regular expression, in steps of about 50 ns. A case-insensitive expression costs
 * more, because RE2 looks up the other case of every character in a range such as `a-z`.
 */
export function compilingSteps(expression: string): number {
  let steps = (expression.match(unicodeClass)?.length ?? 0) * unicodeClassSteps;
  if (!ignoresCase.test(expression)) return steps;
  for (const { groups: { digits, character } = {} } of expression.matchAll(rangeEnd)) {
    const end = digits === undefined ? character?.codePointAt(0) : Number.parseInt(digits, 16);
    steps += Math.min(end ?? 0, foldedMax);
  }
  return steps;
}
