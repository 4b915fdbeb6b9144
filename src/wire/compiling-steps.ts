/** Estimates the work of compiling a regular expression, which the size of its program does not show. */

const ignoresCase = /\(\?[A-Za-z-]*i/;
/** The upper end of what may be a range of characters. */
const rangeEnd = /-(?=\\x\{(?<digits>[\da-f]+)\}|(?<character>[^]))/giu;
const unicodeClass = /\\p/gi;

/** The tables of a class such as `\pL` are copied and sorted. */
const unicodeClassSteps = 5_000;
/** No character beyond this one has another case. */
const foldedMax = 0x1_e9_43;

/** In steps of some 50 ns. Where case is ignored, RE2 looks up the other case of each character of each range. */
export function compilingSteps(expression: string): number {
  let steps = (expression.match(unicodeClass)?.length ?? 0) * unicodeClassSteps;
  if (!ignoresCase.test(expression)) return steps;
  for (const { groups: { digits, character } = {} } of expression.matchAll(rangeEnd)) {
    const end = digits === undefined ? character?.codePointAt(0) : Number.parseInt(digits, 16);
    steps += Math.min(end ?? 0, foldedMax);
  }
  return steps;
}
