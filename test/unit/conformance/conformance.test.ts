/** Each of Go's tests is named above a test of Folkmoot, or docs/internals/TESTING.md says why there is none. */

import { describe, expect, it } from 'vitest';
import { differently, goTests, notApplicable } from '../../../scripts/tables/conformance.ts';
import { typeScriptFiles } from '../tidy/tree.ts';

const names = Object.values(goTests).flat();

/** The comments that name Go's tests, each with the line of code below it. */
const comments = typeScriptFiles('test').flatMap(({ path, text }) =>
  [...text.matchAll(/^ *\/\/ Go: (?<names>.+)\n(?: *\/\/.*\n)*(?<below>.*)/gm)].map((match) => ({
    place: `${path}: ${match[0].trim()}`,
    below: match.groups?.['below']?.trim() ?? '',
  })),
);
const asserted = new Set(
  typeScriptFiles('test').flatMap(({ text }) =>
    [...text.matchAll(/^ *\/\/ Go: (?<names>.+)$/gm)].flatMap(
      ({ groups }) => groups?.['names']?.split(', ') ?? [],
    ),
  ),
);

describe('Go’s tests', () => {
  it('are each asserted by a Folkmoot test, or have a reason why not', () => {
    const missing = names.filter((name) => !asserted.has(name) && !notApplicable.includes(name));
    expect(missing).toEqual([]);
  });

  it('are named above tests that always run', () => {
    const loose = comments.filter(({ below }) => !/^it(?:\.each|\.for)?\(/.test(below));
    expect(loose.map(({ place }) => place)).toEqual([]);
  });

  it('are named as Go names them, and once on the page', () => {
    const listed = [...differently, ...notApplicable];
    expect([...asserted, ...listed].filter((name) => !names.includes(name))).toEqual([]);
    expect(listed.filter((name, index) => listed.indexOf(name) !== index)).toEqual([]);
    expect(notApplicable.filter((name) => asserted.has(name))).toEqual([]);
  });
});
