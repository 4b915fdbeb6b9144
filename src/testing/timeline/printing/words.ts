/** Splits a text into what stays the same from message to message, and the values that vary. */

/** Matches bytes in hex, or a word. A list of numbers is one word, so that its length does not matter. */
export const token = /<[\da-f]{2}(?: [\da-f]{2})*>|[\w.-]+(?:,\d[\w.-]*)*/g;

/** The words of a run whose spelling does not tell whether they are values. */
export interface Vocabulary {
  /** The name of a server is never a value, because it always matters which server a message names. */
  readonly names: ReadonlySet<string>;
  /** These are values even without a digit. */
  readonly ids: ReadonlySet<string>;
}

export interface Words {
  /** The text with `#` in the place of each value. */
  readonly shape: string;
  /** The numbers, the ids, and each byte, such as `<2a>`. */
  readonly values: readonly string[];
}

export function wordsOf(text: string, { names, ids }: Vocabulary): Words {
  const values: string[] = [];
  const shape = text.replaceAll(token, (word) => {
    if (word.startsWith('<')) {
      const bytes = word.slice(1, -1).split(' ');
      values.push(...bytes.map((byte) => `<${byte}>`));
      return `<${bytes.length}>`;
    }
    const isValue = /\d/.test(word) || ids.has(word);
    if (!isValue || names.has(word)) return word;
    values.push(word);
    return '#';
  });
  return { shape, values };
}

export function isByte(value: string): boolean {
  return value.startsWith('<');
}

/** Returns the last number in a value, such as 7 for `job-7`. */
export function numberOf(value: string): number {
  if (isByte(value)) return Number.parseInt(value.slice(1), 16);
  const number = Number(value);
  return Number.isNaN(number) ? Number(value.match(/\d+/g)?.at(-1)) : number;
}

/** Returns the values by which lines can be told to concern the same thing. */
export function idsOf({ values }: Words): readonly string[] {
  const words = values.filter((value) => !isByte(value));
  return words.flatMap((word) => word.split(',')).map((word) => word.replace(/\.$/, ''));
}
