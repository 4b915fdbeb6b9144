/** Finds the ids that have no digit. By its spelling alone, such an id cannot be told from a word like `userLeft`. */

import { token } from './words.ts';
import type { Vocabulary } from './words.ts';

/** A place holds random ids if it has at least this many different ones of one length. */
const idsOfOnePlaceMin = 8;

/** Shorter words have the same length by chance too often. */
const idLengthMin = 5;

const camelCase = /^[A-Z]?[a-z]{2,}(?:[A-Z][a-z]+)+$/;

export function vocabularyOf(texts: readonly string[], names: readonly string[]): Vocabulary {
  const places = [...wordsByPlace(new Set(texts)).values()];
  return { names: new Set(names), ids: new Set(places.flatMap((words) => idsAmong([...words]))) };
}

/** A place is the shape of the text before a word, and the length of that word. */
function wordsByPlace(texts: ReadonlySet<string>): ReadonlyMap<string, ReadonlySet<string>> {
  const places = new Map<string, Set<string>>();
  for (const text of texts) {
    let shape = '';
    let shapeEnd = 0;
    for (const { 0: word, index: at } of text.matchAll(token)) {
      shape += text.slice(shapeEnd, at);
      shapeEnd = at + word.length;
      if (word.length >= idLengthMin) {
        const place = `${word.length} ${shape}`;
        places.getOrInsertComputed(place, () => new Set()).add(word);
      }
      shape += /\d/.test(word) || looksRandom(word) ? '#' : word;
    }
  }
  return places;
}

/** A random id can look like a plain word. It then consists of the characters of the other ids in its place. */
function idsAmong(words: readonly string[]): readonly string[] {
  const groups = Map.groupBy(words, looksRandom);
  const [random = [], plain = []] = [groups.get(true), groups.get(false)];
  if (random.length < Math.max(idsOfOnePlaceMin, plain.length)) return [];
  const alphabet = new Set(random.join(''));
  return [...random, ...plain.filter((word) => isWrittenIn(alphabet, word))];
}

/** One character may be new, because the other ids are only a sample. */
function isWrittenIn(alphabet: ReadonlySet<string>, word: string): boolean {
  return word.split('').filter((character) => !alphabet.has(character)).length <= 1;
}

/** Whether a word mixes letters with digits, or has capitals within small letters where a name like `getOrder` has none. */
function looksRandom(word: string): boolean {
  if (/\d/.test(word)) return /[a-z]/i.test(word);
  return /[a-z]/.test(word) && /.[A-Z]/.test(word) && !camelCase.test(word);
}
