/** Sizes and repetitions that only `npm run test:night` runs, because CI has no time for them. */

const isNight = process.env['FOLKMOOT_TEST_NIGHT'] === 'true';

/** Picks the size of a test. The smaller one must still find the fault that the test was written for. */
export function size<Size>(sizes: { readonly ci: Size; readonly night: Size }): Size {
  return isNight ? sizes.night : sizes.ci;
}

/** The tags of one row of a table, of which CI runs only some. */
export function nightUnless(isInCi: boolean): { readonly tags: string[] } {
  return { tags: isInCi ? [] : ['night'] };
}
