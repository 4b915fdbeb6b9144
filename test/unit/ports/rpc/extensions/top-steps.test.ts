/** Which steps of members `folkmoot top` lists. */

import { expect, it } from 'vitest';

import { withMemberStep } from '../../../../../src/ports/rpc/extensions/top-steps.ts';

/** Each step is a name and a status, and comes a second after the one before. Returns the lines, oldest first. */
function linesAfter(...given: readonly string[]): readonly string[] {
  const steps = given.map((text, index) => {
    const [name = '', status = ''] = text.split(' ');
    return { index, at: index * 1_000, name, status, text: status };
  });
  const newestFirst = steps.reduce(withMemberStep, []);
  return newestFirst.toReversed().map(({ name, text }) => `${name}: ${text}`);
}

it('a restart takes one line, and so does each further one', () => {
  const restart = ['a leaving', 'a left', 'a alive'];
  expect(linesAfter('a alive', ...restart, 'b failed', ...restart)).toEqual([
    'a: alive',
    'a: It left, and came back after 1 s.',
    'b: failed',
    'a: It left, and came back after 1 s.',
  ]);
});

it('a crash points to its cause after the return, and a refuted suspicion keeps its lines', () => {
  expect(linesAfter('a suspect', 'a failed', 'b suspect', 'a alive', 'b alive')).toEqual([
    'b: suspect',
    'a: It failed, and came back after 2 s. `folkmoot why` has the cause.',
    'b: alive',
  ]);
});
