/** `FOLKMOOT_CASES`: how many cases the properties generate, in percent of CI's number. */

const text = process.env['FOLKMOOT_CASES'] ?? '10';
if (!/^[1-9]\d*$/.test(text)) {
  throw new Error(
    `FOLKMOOT_CASES is ${JSON.stringify(text)}: set it to a percentage such as 100, or not at all`,
  );
}

export const casesPercent = Number(text);

/** The number of cases for a property of which CI generates `inCi`. */
export function cases(inCi: number): number {
  return Math.ceil((inCi * casesPercent) / 100);
}
