/** `FOLKMOOT_SEED`: from which seed tests draw what they try. */

/** fast-check takes 32 bits, signed. */
const seedMax = 2 ** 31 - 1;

/**
 * The seed that was asked for, or `seedDefault`.
 * @throws Error for what is no seed: taken for 0, it would only seem to be another run
 */
export function seedOr(seedDefault: number): number {
  const text = process.env['FOLKMOOT_SEED'];
  if (text === undefined) return seedDefault;
  const seed = Number(text);
  if (/^\d+$/.test(text) && seed <= seedMax) return seed;
  throw new Error(
    `FOLKMOOT_SEED is ${JSON.stringify(text)}: set it to a whole number from 0 to ${seedMax}, or not at all`,
  );
}
